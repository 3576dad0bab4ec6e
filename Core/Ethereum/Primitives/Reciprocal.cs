using System.Runtime.CompilerServices;

namespace Cloud.Ethereum.Primitives;

/// <summary>
/// Division of limbs by multiplication, after Möller and Granlund, "Improved division by invariant integers" (2011).
/// Some processors take 90 cycles to divide two limbs by one, and three to multiply. Every divisor here is normalised:
/// its top bit is set.
/// </summary>
internal static class Reciprocal
{
    // Entry i is (2^19 - 3 * 2^8) / (256 + i): the first 11 bits of the reciprocal, by the divisor's first 9.
    private static ReadOnlySpan<ushort> Estimates =>
    [
        2045, 2037, 2029, 2021, 2013, 2005, 1998, 1990, 1983, 1975, 1968, 1960, 1953, 1946, 1938, 1931,
        1924, 1917, 1910, 1903, 1896, 1889, 1883, 1876, 1869, 1863, 1856, 1849, 1843, 1836, 1830, 1824,
        1817, 1811, 1805, 1799, 1792, 1786, 1780, 1774, 1768, 1762, 1756, 1750, 1745, 1739, 1733, 1727,
        1722, 1716, 1710, 1705, 1699, 1694, 1688, 1683, 1677, 1672, 1667, 1661, 1656, 1651, 1646, 1641,
        1636, 1630, 1625, 1620, 1615, 1610, 1605, 1600, 1596, 1591, 1586, 1581, 1576, 1572, 1567, 1562,
        1558, 1553, 1548, 1544, 1539, 1535, 1530, 1526, 1521, 1517, 1513, 1508, 1504, 1500, 1495, 1491,
        1487, 1483, 1478, 1474, 1470, 1466, 1462, 1458, 1454, 1450, 1446, 1442, 1438, 1434, 1430, 1426,
        1422, 1418, 1414, 1411, 1407, 1403, 1399, 1396, 1392, 1388, 1384, 1381, 1377, 1374, 1370, 1366,
        1363, 1359, 1356, 1352, 1349, 1345, 1342, 1338, 1335, 1332, 1328, 1325, 1322, 1318, 1315, 1312,
        1308, 1305, 1302, 1299, 1295, 1292, 1289, 1286, 1283, 1280, 1276, 1273, 1270, 1267, 1264, 1261,
        1258, 1255, 1252, 1249, 1246, 1243, 1240, 1237, 1234, 1231, 1228, 1226, 1223, 1220, 1217, 1214,
        1211, 1209, 1206, 1203, 1200, 1197, 1195, 1192, 1189, 1187, 1184, 1181, 1179, 1176, 1173, 1171,
        1168, 1165, 1163, 1160, 1158, 1155, 1153, 1150, 1148, 1145, 1143, 1140, 1138, 1135, 1133, 1130,
        1128, 1125, 1123, 1121, 1118, 1116, 1113, 1111, 1109, 1106, 1104, 1102, 1099, 1097, 1095, 1092,
        1090, 1088, 1086, 1083, 1081, 1079, 1077, 1074, 1072, 1070, 1068, 1066, 1064, 1061, 1059, 1057,
        1055, 1053, 1051, 1049, 1047, 1044, 1042, 1040, 1038, 1036, 1034, 1032, 1030, 1028, 1026, 1024,
    ];

    /// <summary>(2^128 - 1) / divisor - 2^64, rounded down.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Of(ulong divisor)
    {
        // Three of Newton's steps. The names give the width of each estimate in bits.
        ulong top40 = (divisor >> 24) + 1;
        ulong bits11 = Estimates[(byte)(divisor >> 55)];
        ulong bits21 = (bits11 << 11) - ((bits11 * bits11 * top40) >> 40) - 1;
        ulong bits34 = (bits21 << 13) + ((bits21 * ((1UL << 60) - (bits21 * top40))) >> 47);
        ulong odd = divisor & 1;
        ulong error = ((bits34 >> 1) & (0 - odd)) - (bits34 * ((divisor >> 1) + odd));
        ulong bits64 = (bits34 << 31) + (Limbs.Multiply(bits34, error, out _) >> 1);

        // That is exact or one too low.
        _ = Limbs.MultiplyAdd(bits64, divisor, divisor, 0, out ulong high);
        return bits64 - high - divisor;
    }

    /// <summary>(2^192 - 1) / divisor - 2^64, rounded down, for a divisor of two limbs.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Of(ulong d1, ulong d0)
    {
        // The reciprocal of the upper limb is at most four too high. Each carry out of its product with the divisor
        // takes off one or two.
        ulong reciprocal = Of(d1);
        ulong middle = (d1 * reciprocal) + d0;
        if (middle < d0)
        {
            if (middle >= d1)
            {
                reciprocal--;
                middle -= d1;
            }

            reciprocal--;
            middle -= d1;
        }

        ulong high = Limbs.Multiply(reciprocal, d0, out ulong low);
        middle += high;
        if (middle < high)
        {
            reciprocal -= middle > d1 || (middle == d1 && low >= d0) ? 2UL : 1UL;
        }

        return reciprocal;
    }

    /// <summary>Divides two limbs by one. The upper limb is less than the divisor.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Divide(ulong u1, ulong u0, ulong divisor, ulong reciprocal, out ulong remainder)
    {
        ulong fraction = Limbs.MultiplyAdd(reciprocal, u1, u0, 0, out ulong quotient);
        quotient += u1 + 1;
        ulong rest = u0 - (quotient * divisor);

        // No processor predicts whether the estimate is one too high, so a mask corrects it. One too low is rare.
        ulong tooHigh = 0 - (rest > fraction ? 1UL : 0UL);
        quotient += tooHigh;
        rest += divisor & tooHigh;
        if (rest >= divisor)
        {
            quotient++;
            rest -= divisor;
        }

        remainder = rest;
        return quotient;
    }

    /// <summary>Divides three limbs by two. The upper two limbs are less than the divisor.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Divide(
        ulong u2, ulong u1, ulong u0, ulong d1, ulong d0, ulong reciprocal, out ulong r1, out ulong r0)
    {
        ulong fraction = Limbs.MultiplyAdd(reciprocal, u2, u1, 0, out ulong quotient);
        quotient += u2;

        // The remainder for quotient + 1, modulo 2^128.
        ulong part = Limbs.MultiplyAdd(quotient, d0, d0, 0, out ulong carry);
        ulong low = u0 - part;
        ulong high = u1 - d1 - (quotient * d1) - carry - (u0 < part ? 1UL : 0UL);

        // The corrections are those of two limbs by one.
        ulong tooHigh = 0 - (high >= fraction ? 1UL : 0UL);
        quotient += 1 + tooHigh;
        ulong back = d0 & tooHigh;
        low += back;
        high += (d1 & tooHigh) + (low < back ? 1UL : 0UL);
        if (high >= d1 && (high > d1 || low >= d0))
        {
            quotient++;
            high -= d1 + (low < d0 ? 1UL : 0UL);
            low -= d0;
        }

        r1 = high;
        r0 = low;
        return quotient;
    }
}
