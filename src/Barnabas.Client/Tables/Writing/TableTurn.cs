namespace Barnabas.Client.Tables.Writing;

/// <summary>Lets the services that write to a table run one transaction at a time, once two of them have met at a key. Thread-safe.</summary>
internal sealed class TableTurn
{
    private static long _created;

    private volatile bool _isNeeded;

    /// <summary>A service takes the turns of several tables in this order, so no two services wait for each other.</summary>
    public long Rank { get; } = Interlocked.Increment(ref _created);

    public bool IsNeeded { get => _isNeeded; set => _isNeeded = value; }

    /// <summary>Has no wait handle, so it needs no disposal.</summary>
    public SemaphoreSlim Gate { get; } = new(1, 1);
}
