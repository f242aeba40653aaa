using Barnabas.Client.Outbox.Tables;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// What is left of a batch that has failed, as one part for each further transaction. The brokers refuse a whole record batch
/// for one record, so the suspects are halved until one fails alone. The rows of each topic keep their order. Pure.
/// </summary>
internal sealed class BatchParts
{
    private readonly Stack<List<OutboxRow>> _parts = [];

    /// <summary>Null if nothing is left.</summary>
    public List<OutboxRow>? Take()
    {
        while (_parts.TryPop(out List<OutboxRow>? part))
        {
            if (part.Count > 0)
            {
                return part;
            }
        }

        return null;
    }

    public void PutBack(List<OutboxRow> rows) => _parts.Push(rows);

    /// <summary>Puts several rows back as smaller parts. The rows that need not wait for the first suspect go first.</summary>
    public void Split(List<OutboxRow> rows, List<OutboxRow> suspects)
    {
        OutboxRow first = suspects[0];
        List<OutboxRow> ofTopic = suspects.FindAll(row => row.Topic == first.Topic);
        long middle = ofTopic[(ofTopic.Count - 1) / 2].Id;
        _parts.Push(rows.FindAll(row => row.Topic == first.Topic && row.Id > middle));
        _parts.Push(rows.FindAll(row => row.Topic == first.Topic && row.Id >= first.Id && row.Id <= middle));
        _parts.Push(rows.FindAll(row => row.Topic != first.Topic || row.Id < first.Id));
    }

    /// <summary>Leaves rows in the table, for a later read.</summary>
    public void Remove(Predicate<OutboxRow> isHeldBack)
    {
        foreach (List<OutboxRow> part in _parts)
        {
            part.RemoveAll(isHeldBack);
        }
    }
}
