using System.Runtime.InteropServices;
using Barnabas.Client.Tables.Content;

namespace Barnabas.Client.Tables.Writing;

/// <summary>
/// The last committed write of each key, from the commit until the table has read the record. Its memory grows with the number of
/// keys, and not with the number of writes. A pure state machine.
/// </summary>
internal sealed class CommittedWrites<TKey, TValue>
    where TKey : notnull
{
    /// <summary>Room for so many writes is not worth giving back.</summary>
    private const int Slack = 16_384;

    private readonly Dictionary<TKey, OwnWrite<TKey, TValue>> _latest = new(KeyComparer.Of<TKey>());
    private readonly Dictionary<int, Lane> _lanes = [];
    private long _reloadedAt;

    /// <summary>Counts the calls of <see cref="OnRead"/> and <see cref="OnReloaded"/>.</summary>
    public long Reads { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The number of writes in memory, including replaced ones.</summary>
    public int Kept { get; private set; }

    public IEnumerable<OwnWrite<TKey, TValue>> All => _latest.Values.Where(write => !IsRead(write, _lanes[write.Partition]));

    /// <summary>Null once the table has read the write, because the table may have a later value from another writer.</summary>
    public OwnWrite<TKey, TValue>? Find(TKey key) =>
        _latest.TryGetValue(key, out OwnWrite<TKey, TValue>? write) && !IsRead(write, _lanes[write.Partition]) ? write : null;

    /// <param name="writes">The writes of one transaction.</param>
    /// <param name="round">The first survey that begins after its commit.</param>
    public void Add(IEnumerable<OwnWrite<TKey, TValue>> writes, long round)
    {
        foreach (OwnWrite<TKey, TValue> write in writes)
        {
            ref OwnWrite<TKey, TValue>? latest = ref CollectionsMarshal.GetValueRefOrAddDefault(_latest, write.Row.Key, out _);
            latest?.IsReplaced = true;
            Bytes += write.Row.Size - (latest?.Row.Size ?? 0);
            write.Round = round;
            write.Follow(latest);
            latest = write;
            LaneOf(write.Partition).Writes.Enqueue(write);
            Kept++;
        }

        if (Kept > (2 * _latest.Count) + Slack)
        {
            DropReplaced();
        }
    }

    /// <summary>The table shows the records of a partition below this offset.</summary>
    public void OnRead(int partition, long nextOffset)
    {
        Lane lane = LaneOf(partition);
        (lane.NextOffset, lane.ReadAt) = (nextOffset, ++Reads);
    }

    /// <summary>The table shows a new reading of its topic, in which the offsets of earlier writes may mean nothing.</summary>
    public void OnReloaded() => _reloadedAt = ++Reads;

    /// <summary>Drops the writes that the table has read.</summary>
    /// <param name="completeRound">The latest survey whose ends the table has reached. It covers writes whose offsets say nothing.</param>
    public void DropRead(long completeRound)
    {
        if (Kept == 0)
        {
            return;
        }

        foreach (Lane lane in _lanes.Values)
        {
            while (lane.Writes.TryPeek(out var write) && (write.IsReplaced || IsRead(write, lane) || IsCovered(write, lane, completeRound)))
            {
                lane.Writes.Dequeue();
                Kept--;
                if (!write.IsReplaced)
                {
                    _latest.Remove(write.Row.Key);
                    Bytes -= write.Row.Size;
                }
            }
        }

        if (_latest.Count < _latest.Capacity / 8 && _latest.Capacity > 8 * Slack)
        {
            _latest.TrimExcess();
            DropReplaced();
        }
    }

    /// <summary>A position from before the send proves nothing: the topic may have been truncated or created again since.</summary>
    private static bool IsRead(OwnWrite<TKey, TValue> write, Lane lane) =>
        write.Offset >= 0 && write.Offset < lane.NextOffset && write.SentAt < lane.ReadAt;

    /// <summary>A leader that is cut off from its cluster reports old ends, so a survey never outweighs an offset that is still ahead.</summary>
    private bool IsCovered(OwnWrite<TKey, TValue> write, Lane lane, long completeRound) =>
        write.Round <= completeRound && (write.Offset < lane.NextOffset || write.SentAt < _reloadedAt);

    private Lane LaneOf(int partition) => CollectionsMarshal.GetValueRefOrAddDefault(_lanes, partition, out _) ??= new Lane();

    private void DropReplaced()
    {
        foreach (Lane lane in _lanes.Values)
        {
            lane.Writes = new(lane.Writes.Where(static write => !write.IsReplaced));
        }

        Kept = _latest.Count;
    }

    /// <summary>A partition of the table's topic.</summary>
    private sealed class Lane
    {
        /// <summary>In the order of their commits.</summary>
        public Queue<OwnWrite<TKey, TValue>> Writes { get; set; } = [];

        public long NextOffset { get; set; }

        public long ReadAt { get; set; }
    }
}
