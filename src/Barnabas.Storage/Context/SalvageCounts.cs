namespace Barnabas.Storage.Context;

/// <summary>How many times a broker has set records aside. Thread-safe.</summary>
internal sealed class SalvageCounts
{
    private readonly long[] _counts = new long[Enum.GetValues<SalvageReason>().Length];

    public long Of(SalvageReason reason) => Interlocked.Read(ref _counts[(int)reason]);

    public void Add(SalvageReason reason) => Interlocked.Increment(ref _counts[(int)reason]);
}
