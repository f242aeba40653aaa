using Barnabas.Client.Producing.Sending;
using Barnabas.Client.Tables.Content;

namespace Barnabas.Client.Tables.Writing;

/// <summary>A record that a handler has sent to a table's topic, as the table will read it.</summary>
internal sealed class OwnWrite<TKey, TValue>(Row<TKey, TValue> row) : WatchedSend
{
    public Row<TKey, TValue> Row => row;

    /// <summary>The <see cref="CommittedWrites{TKey, TValue}.Reads"/> at the time of the send.</summary>
    public long SentAt { get; set; }

    /// <summary>The first of the table's surveys that begins after the commit.</summary>
    public long Round { get; set; }

    /// <summary>Whether a later transaction has written the key too.</summary>
    public bool IsReplaced { get; set; }

    /// <summary>Takes the place of an earlier write of the key, whose claim the table has yet to read.</summary>
    public void Follow(OwnWrite<TKey, TValue>? earlier) => row.InheritOwner(earlier?.Row);
}
