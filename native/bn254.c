// blst's arithmetic modulo a number of 256 bits, which it does not export, for the base field of BN254.
#include "blst/src/vect.h"

static const vec256 modulus = {0x3c208c16d87cfd47, 0x97816a916871ca8d, 0xb85045b68181585d, 0x30644e72e131a029};

// -1 / modulus mod 2^64.
static const limb_t negated_inverse = 0x87d20782e4866389;

void bn254_add(vec256 out, const vec256 a, const vec256 b) { add_mod_256(out, a, b, modulus); }

void bn254_subtract(vec256 out, const vec256 a, const vec256 b) { sub_mod_256(out, a, b, modulus); }

void bn254_halve(vec256 out, const vec256 a) { rshift_mod_256(out, a, 1, modulus); }

void bn254_multiply(vec256 out, const vec256 a, const vec256 b) {
    mul_mont_sparse_256(out, a, b, modulus, negated_inverse);
}

// The same for a[0] + a[1] * i with i^2 = -1, where copies between calls would take half of a pairing's time.
// The result is none of the operands.

void bn254_add2(vec256 out[2], const vec256 a[2], const vec256 b[2]) {
    for (int i = 0; i < 2; i++) bn254_add(out[i], a[i], b[i]);
}

void bn254_subtract2(vec256 out[2], const vec256 a[2], const vec256 b[2]) {
    for (int i = 0; i < 2; i++) bn254_subtract(out[i], a[i], b[i]);
}

void bn254_multiply2(vec256 out[2], const vec256 a[2], const vec256 b[2]) {
    vec256 x, y;
    bn254_add(x, a[0], a[1]);
    bn254_add(y, b[0], b[1]);
    bn254_multiply(out[1], x, y);
    bn254_multiply(x, a[0], b[0]);
    bn254_multiply(y, a[1], b[1]);
    bn254_subtract(out[0], x, y);
    bn254_subtract(out[1], out[1], x);
    bn254_subtract(out[1], out[1], y);
}

void bn254_square2(vec256 out[2], const vec256 a[2]) {
    vec256 sum, difference;
    bn254_add(sum, a[0], a[1]);
    bn254_subtract(difference, a[0], a[1]);
    bn254_multiply(out[0], sum, difference);
    bn254_multiply(out[1], a[0], a[1]);
    bn254_add(out[1], out[1], out[1]);
}
