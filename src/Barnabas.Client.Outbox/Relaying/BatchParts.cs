using Barnabas.Client.Errors;
using Barnabas.Client.Outbox.Tables;

namespace Barnabas.Client.Outbox.Relaying;

/// <summary>
/// What is left of a batch that has failed, as one part for each further transaction. The brokers refuse a whole record batch
/// for one record. Unless they name it, the suspects are halved until one fails alone. The rows of each key keep their order. Pure.
/// </summary>
internal sealed class BatchParts
{
    private readonly Stack<List<OutboxRow>> _parts = [];
    private readonly Dictionary<long, KafkaException> _refusals = [];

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

        _refusals.Clear();
        return null;
    }

    public void PutBack(List<OutboxRow> rows) => _parts.Push(rows);

    /// <summary>Why a part that <see cref="Separate"/> has made was refused; null for one that has to be sent.</summary>
    public KafkaException? RefusalOf(List<OutboxRow> part) => part is [var only] ? _refusals.GetValueOrDefault(only.Id) : null;

    /// <summary>Puts the rows back that need not follow a refused one, and after them each refused row alone.</summary>
    public void Separate(List<OutboxRow> rows, List<(OutboxRow Row, KafkaException Error)> refused)
    {
        refused.ForEach(refusal => _refusals[refusal.Row.Id] = refusal.Error);
        HashSet<long> blockedKeys = [];
        List<OutboxRow> others = [];
        foreach (OutboxRow row in rows.Where(row => row.KeyHash == RecordTable.Unordered || !blockedKeys.Contains(row.KeyHash)))
        {
            if (_refusals.ContainsKey(row.Id))
            {
                blockedKeys.Add(row.KeyHash);
                _parts.Push([row]);
            }
            else
            {
                others.Add(row);
            }
        }

        _parts.Push(others);
    }

    /// <summary>Puts several rows back as smaller parts. The rows that need not wait for the first suspect go first.</summary>
    public void Split(List<OutboxRow> rows, List<OutboxRow> suspects)
    {
        OutboxRow first = suspects[0];
        List<OutboxRow> ofTopic = suspects.FindAll(row => row.Topic == first.Topic);
        int start = rows.IndexOf(first);
        int end = rows.IndexOf(ofTopic[(ofTopic.Count - 1) / 2]) + 1;
        _parts.Push(rows[end..].FindAll(row => row.Topic == first.Topic));
        _parts.Push(rows[start..end].FindAll(row => row.Topic == first.Topic));
        _parts.Push([.. rows.Where((row, index) => row.Topic != first.Topic || index < start)]);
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
