// A step of the build: reads trusted_setup.txt from standard input, lets c-kzg load it, and writes a loaded_setup.
#include "ckzg.c"
#include "loaded_setup.h"

static struct loaded_setup loaded;

static bool read_hex(uint8_t *bytes, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (scanf("%2hhx", &bytes[i]) != 1) return false;
    }
    return true;
}

int main(void) {
    KZGSettings settings;
    if (scanf("%*u %*u") != 0 || !read_hex(loaded.g1_lagrange_bytes, G1_SETUP_BYTES)
        || !read_hex(loaded.g2_monomial_bytes, G2_SETUP_BYTES) || !read_hex(loaded.g1_monomial_bytes, G1_SETUP_BYTES)
        || load_trusted_setup(&settings, loaded.g1_monomial_bytes, G1_SETUP_BYTES, loaded.g1_lagrange_bytes,
                              G1_SETUP_BYTES, loaded.g2_monomial_bytes, G2_SETUP_BYTES, 0) != C_KZG_OK) {
        fputs("the input is not a trusted setup\n", stderr);
        return 1;
    }

#define KEEP(array) memcpy(loaded.array, settings.array, sizeof loaded.array)
    EACH_ARRAY(KEEP);
    for (size_t i = 0; i < CELLS_PER_EXT_BLOB; i++) KEEP(x_ext_fft_columns[i]);
    return fwrite(&loaded, sizeof loaded, 1, stdout) != 1 || fflush(stdout) != 0;
}
