using Barnabas.Client.Outbox.Tables;
using Microsoft.EntityFrameworkCore;
using Slot = (long Id, Barnabas.Client.Outbox.Tables.SavePlace Place);

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// Reads batches in the order in which their records were added. Ids order the saves, but a database may number the rows of one
/// statement as it likes, so within a save their <see cref="SavePlace"/> decides. Used by the relay's loop only.
/// </summary>
internal sealed class OrderedReader
{
    /// <summary>Twice the most rows that Entity Framework Core puts into one statement, because other statements may interleave.</summary>
    private const int LookAhead = 2000;

    /// <summary>For the saves of the last batch, the position below which no row is left to send.</summary>
    private Dictionary<long, int> _next = [];
    private readonly HashSet<SavePlace> _done = [];

    /// <summary>The rows have been sent, or no other row has to wait for them.</summary>
    public void OnDone(IEnumerable<OutboxRow> rows) => _done.UnionWith(rows.Select(static row => row.Place));

    public async Task<List<OutboxRow>> ReadAsync(DbContext context, RowFilter filter, int count, CancellationToken cancellation)
    {
        List<OutboxRow> batch = await RecordTable.ReadAsync(context, filter, count, cancellation).ConfigureAwait(false);
        _next = batch.Select(static row => row.Place.Save).Distinct().ToDictionary(static save => save, NextOf);
        _done.Clear();
        List<Slot> slots = batch.ConvertAll(static row => (row.Id, row.Place));
        if (batch.GroupBy(static row => row.Place.Save, static row => row.Place.Position).Any(HasGap))
        {
            // In one statement with the batch's own rows, so that a save that commits meanwhile is seen whole or not at all.
            slots = await RecordTable.ReadPlacesAsync(context, filter, batch.Count + LookAhead, cancellation).ConfigureAwait(false);
        }

        long[] ids = [.. InOrder(slots).Take(batch.Count)];
        var rows = batch.ToDictionary(static row => row.Id);
        if (Array.FindAll(ids, id => !rows.ContainsKey(id)) is { Length: > 0 } missing)
        {
            (await RecordTable.ReadAsync(context, missing, cancellation).ConfigureAwait(false)).ForEach(row => rows[row.Id] = row);
        }

        return [.. ids.Where(rows.ContainsKey).Select(id => rows[id])];
    }

    /// <summary>The rows of each save trade places among themselves.</summary>
    private static IEnumerable<long> InOrder(List<Slot> slots)
    {
        var saves = slots.OrderBy(static slot => slot.Place.Position)
            .GroupBy(static slot => slot.Place.Save, static slot => slot.Id)
            .ToDictionary(static save => save.Key, static save => new Queue<long>(save));
        return slots.ConvertAll(slot => saves[slot.Place.Save].Dequeue());
    }

    private bool HasGap(IGrouping<long, int> save) => save.Min() != _next[save.Key] || save.Max() - save.Min() >= save.Count();

    private int NextOf(long save)
    {
        int next = _next.GetValueOrDefault(save);
        while (_done.Contains(new SavePlace(save, next)))
        {
            next++;
        }

        return next;
    }
}
