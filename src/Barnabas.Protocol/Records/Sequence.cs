namespace Barnabas.Protocol.Records;

/// <summary>Arithmetic with producer sequence numbers, which run from 0 to 2^31-1 and then start over (KIP-98).</summary>
internal static class Sequence
{
    public const int None = -1;

    public static int Add(int sequence, int increment) =>
        sequence > int.MaxValue - increment ? increment - (int.MaxValue - sequence) - 1 : sequence + increment;
}
