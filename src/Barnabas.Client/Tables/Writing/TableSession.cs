using System.Collections.Frozen;

namespace Barnabas.Client.Tables.Writing;

/// <summary>The tables that one exactly-once service uses, and what the service has to wait for before a transaction. Thread-safe.</summary>
/// <param name="group">The service's group.</param>
/// <param name="clusterId">Returns the id of the service's cluster.</param>
/// <param name="closing">Ends the waits for tables.</param>
internal sealed class TableSession(string group, Func<string?> clusterId, CancellationToken closing)
{
    private readonly Lock _gate = new();

    /// <summary>In the order of their turns. Replaced, and never changed.</summary>
    private volatile ITableUse[] _uses = [];

    private volatile TableWait[] _pauses = [];
    private volatile FrozenSet<TopicPartition> _partitions = [];
    private volatile Task _rival = Task.CompletedTask;
    private volatile bool _updatesKeys;

    public string Group => group;

    public ReadOnlySpan<ITableUse> Uses => _uses;

    /// <summary>Whether a handler has ever written a key that it had read.</summary>
    public bool UpdatesKeys { get => _updatesKeys; set => _updatesKeys = value; }

    /// <summary>A table that has to be current before any transaction begins; null if there is none.</summary>
    public ISharedTable? Awaited => Array.Find(_pauses, static pause => !pause.IsOver)?.Awaited;

    public bool NeedsTurns => Array.Exists(_uses, NeedsTurn);

    /// <summary>Whether the last rebalance has left the partition with this service.</summary>
    public bool Holds(TopicPartition partition) => _partitions.Contains(partition);

    public void OnAssigned(IEnumerable<TopicPartition> all) => _partitions = all.ToFrozenSet();

    public ITableUse? Find(ISharedTable table)
    {
        foreach (ITableUse use in _uses)
        {
            if (use.Table == table)
            {
                return use;
            }
        }

        return null;
    }

    /// <summary>Adds a table that is ready. Returns false if the table is in another cluster, where no transaction of the service writes.</summary>
    /// <param name="table">The table, which the service may have already.</param>
    /// <param name="isCurrent">If false, the service pauses for a new table, which may lack the service's earlier commits.</param>
    public bool Join(ISharedTable table, bool isCurrent)
    {
        if (table.ClusterId is { } other && clusterId() is { } own && other != own)
        {
            return false;
        }

        lock (_gate)
        {
            if (Find(table) is null)
            {
                ITableUse added = table.Join(this);
                _uses = [.. _uses.Where(static use => use.Table.IsReady).Append(added).OrderBy(static use => use.Table.Turn.Rank)];
                PauseFor(isCurrent ? [] : [added]);
            }
        }

        return true;
    }

    public TableWait BeginWait() => new(_uses, closing);

    /// <summary>The next transaction waits for one that has begun without a turn.</summary>
    public void GiveWayTo(TableTransaction? rival) => _rival = rival?.Ended ?? Task.CompletedTask;

    /// <summary>Returns the turns that the caller has to release after its transaction.</summary>
    public async Task<List<SemaphoreSlim>> TakeTurnsAsync(CancellationToken cancellation)
    {
        await _rival.WaitAsync(cancellation).ConfigureAwait(false);
        List<SemaphoreSlim> taken = [];
        try
        {
            foreach (SemaphoreSlim turn in _uses.Where(NeedsTurn).Select(static use => use.Table.Turn.Gate))
            {
                await turn.WaitAsync(cancellation).ConfigureAwait(false);
                taken.Add(turn);
            }

            return taken;
        }
        catch (OperationCanceledException)
        {
            taken.ForEach(static turn => turn.Release());
            throw;
        }
    }

    public void OnEnded(bool isCommitted)
    {
        foreach (ITableUse use in _uses)
        {
            use.End(isCommitted);
            if (use.IsWriter && use.Table.IsFull)
            {
                PauseFor([use]);
            }
        }
    }

    /// <summary>No further transaction begins until these tables are current.</summary>
    public void PauseFor(ITableUse[] uses)
    {
        lock (_gate)
        {
            _pauses = [.. _pauses.Where(static pause => !pause.IsOver), new TableWait(uses, closing)];
        }
    }

    private static bool NeedsTurn(ITableUse use) => use.IsWriter && use.Table.Turn.IsNeeded;
}
