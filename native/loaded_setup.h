// A KZG trusted setup, and all that c-kzg computes when it loads it. That takes 3 s of CPU, so the build does it once.
#pragma once
#include "ckzg.h"

#define G1_SETUP_BYTES (48 * FIELD_ELEMENTS_PER_BLOB)
#define G2_SETUP_POINTS 65
#define G2_SETUP_BYTES (96 * G2_SETUP_POINTS)

struct loaded_setup {
    // The compressed points, in the order of trusted_setup.txt.
    uint8_t g1_lagrange_bytes[G1_SETUP_BYTES];
    uint8_t g2_monomial_bytes[G2_SETUP_BYTES];
    uint8_t g1_monomial_bytes[G1_SETUP_BYTES];

    // The arrays of KZGSettings.
    fr_t roots_of_unity[FIELD_ELEMENTS_PER_EXT_BLOB + 1];
    fr_t brp_roots_of_unity[FIELD_ELEMENTS_PER_EXT_BLOB];
    fr_t reverse_roots_of_unity[FIELD_ELEMENTS_PER_EXT_BLOB + 1];
    g1_t g1_values_monomial[FIELD_ELEMENTS_PER_BLOB];
    g1_t g1_values_lagrange_brp[FIELD_ELEMENTS_PER_BLOB];
    g2_t g2_values_monomial[G2_SETUP_POINTS];
    g1_t x_ext_fft_columns[CELLS_PER_EXT_BLOB][FIELD_ELEMENTS_PER_CELL];
};

// A version of c-kzg with other settings needs another struct above.
_Static_assert(sizeof(KZGSettings) == 8 * sizeof(void *) + 2 * sizeof(size_t), "KZGSettings has changed");

// Calls a macro for each flat array that both structs have.
#define EACH_ARRAY(action) \
    action(roots_of_unity); \
    action(brp_roots_of_unity); \
    action(reverse_roots_of_unity); \
    action(g1_values_monomial); \
    action(g1_values_lagrange_brp); \
    action(g2_values_monomial)
