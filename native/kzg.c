// c-kzg, with a load_trusted_setup that copies the result of load_setup.c if it is given exactly the same points.
// For any other input c-kzg does the work.
#define load_trusted_setup compute_trusted_setup
#include "ckzg.c"
#undef load_trusted_setup
#include "loaded_setup.h"

// The build puts the file on the assembler's search path.
__asm__(".pushsection .rodata\n.balign 64\nloaded:\n.incbin \"loaded_setup.bin\"\n.popsection");
extern const struct loaded_setup loaded __attribute__((visibility("hidden")));

static void *copy_of(const void *source, size_t size, bool *is_complete) {
    void *copy = malloc(size);
    if (copy) return memcpy(copy, source, size);
    *is_complete = false;
    return NULL;
}

C_KZG_RET load_trusted_setup(
    KZGSettings *out, const uint8_t *g1_monomial_bytes, uint64_t g1_monomial_length, const uint8_t *g1_lagrange_bytes,
    uint64_t g1_lagrange_length, const uint8_t *g2_monomial_bytes, uint64_t g2_monomial_length, uint64_t precompute) {
#define IS_KNOWN(points) \
    (points##_length == sizeof loaded.points##_bytes && !memcmp(points##_bytes, loaded.points##_bytes, points##_length))
    if (precompute != 0 || !IS_KNOWN(g1_monomial) || !IS_KNOWN(g1_lagrange) || !IS_KNOWN(g2_monomial)) {
        return compute_trusted_setup(out, g1_monomial_bytes, g1_monomial_length, g1_lagrange_bytes, g1_lagrange_length,
                                     g2_monomial_bytes, g2_monomial_length, precompute);
    }

    // Copies, because free_trusted_setup frees each array.
    *out = (KZGSettings){.x_ext_fft_columns = calloc(CELLS_PER_EXT_BLOB, sizeof(g1_t *))};
    if (!out->x_ext_fft_columns) return C_KZG_MALLOC;
    bool is_complete = true;
#define RESTORE(array) out->array = copy_of(loaded.array, sizeof loaded.array, &is_complete)
    EACH_ARRAY(RESTORE);
    for (size_t i = 0; i < CELLS_PER_EXT_BLOB; i++) RESTORE(x_ext_fft_columns[i]);
    if (is_complete) return C_KZG_OK;
    free_trusted_setup(out);
    return C_KZG_MALLOC;
}
