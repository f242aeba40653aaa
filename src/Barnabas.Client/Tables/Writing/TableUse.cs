using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Records;
using Barnabas.Client.Tables.Content;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Tables.Writing;

/// <summary>
/// A table as the handlers of one service see it: their transaction's writes lie over the committed writes, and these over the
/// records that the table has read. Thread-safe.
/// </summary>
internal sealed class TableUse<TKey, TValue>(SharedTable<TKey, TValue> table, TableSession session) : ITableUse
    where TKey : notnull
{
    private static readonly bool HasMutableValues = !typeof(TValue).IsValueType && Mutability.Allows(typeof(TValue));

    private readonly OpenWrites<TKey, TValue> _open = new();

    /// <summary>The number and the header's value of each input partition as an owner.</summary>
    private readonly Dictionary<TopicPartition, (int Number, byte[] Claim)> _inputs = [];

    /// <summary>The transaction that the open writes belong to.</summary>
    private TableTransaction? _transaction;

    private volatile bool _isWriter;
    private volatile bool _hasSkippedWait;

    public ISharedTable Table => table;

    public bool IsWriter => _isWriter;

    private TableSession Session => session;

    public bool TrySkipWait()
    {
        if (_isWriter || !table.IsCutOff)
        {
            return false;
        }

        _hasSkippedWait = true;
        return true;
    }

    public Row<TKey, TValue>? Find(TableTransaction transaction, TKey key)
    {
        lock (table.Gate)
        {
            Row<TKey, TValue>? row = OwnRowOf(key) ?? table.State.Content.Find(key);
            Enter(transaction);
            _open.OnRead(key);
            return row is { IsTombstone: false } ? row : null;
        }
    }

    /// <summary>Takes the lock of the table's state, because the table must not read one of these writes during the count.</summary>
    public int Count() => table.State.Inspect(content =>
    {
        lock (table.Gate)
        {
            return content.Count + OwnRows().Values.Sum(row => (row.IsTombstone ? 0 : 1) - (content.Find(row.Key) is null ? 0 : 1));
        }
    });

    /// <summary>Leaves out what the handler writes during the enumeration.</summary>
    public IEnumerable<Row<TKey, TValue>> Rows(TableTransaction transaction)
    {
        Dictionary<TKey, Row<TKey, TValue>> own;
        lock (table.Gate)
        {
            Enter(transaction);
            _open.OnReadAll();
            own = OwnRows();
        }

        foreach (Row<TKey, TValue> row in table.State.Content.Rows.Where(row => !own.ContainsKey(row.Key)).Concat(own.Values))
        {
            if (!row.IsTombstone)
            {
                yield return row;
            }
        }
    }

    /// <summary>Whether the open transaction has sent this record, or for null any record, to the table's topic.</summary>
    public bool HasSent(RecordMetadata? sent)
    {
        lock (table.Gate)
        {
            return sent is { } record ? _open.HasSent(record.Partition, record.Offset) : _open.All.Count > 0;
        }
    }

    /// <summary>An object that was changed in place has already changed the table, so only a new start makes the table right again.</summary>
    public void RequireNew(TableTransaction transaction, TKey key, TValue value)
    {
        if (HasMutableValues && value is not null && ReferenceEquals(value, ShownValueOf(key)))
        {
            throw transaction.Fail(new InvalidOperationException(
                $"A handler has set the key '{KeyText.Of(key)}' of the table of {table.Topic} to the object that the table holds. An abort "
                    + $"could not undo a change to that object. Pass a new {typeof(TValue).Name}, or make the type immutable."));
        }
    }

    /// <summary>Retention would remove each key that is not set for a while, and its total would begin again at zero.</summary>
    public void RequireCompaction(TableTransaction transaction)
    {
        if (table.State.IsCompacted == false)
        {
            throw transaction.Fail(new KafkaException(
                ErrorCode.InvalidConfig,
                $"A handler sets keys of the table of {table.Topic}, but that topic is not compacted, so its keys would expire. "
                    + "Set the topic's cleanup.policy to compact, or to compact,delete if keys should expire, and start the service again."));
        }
    }

    /// <summary>Sends a record of the table's own serializers, and returns its buffer.</summary>
    public void Send(TableTransaction transaction, TKey key, RecordScratch record)
    {
        try
        {
            transaction.Send(this, record, Add(transaction, table.Codec.ReadBack(record, key), record, receiver: null));
        }
        finally
        {
            record.IsInUse = false;
        }
    }

    public object? OnSend(TableTransaction transaction, RecordScratch record, object? receiver) =>
        table.Codec.Deserialize(record) is { } row ? Add(transaction, row, record, receiver) : receiver;

    public void End(bool isCommitted)
    {
        lock (table.Gate)
        {
            if (isCommitted && _open.All.Count > 0)
            {
                table.Committed.Add(_open.All, table.State.Surveys.NextRound);
                foreach (TableUse<TKey, TValue> other in table.Uses.Where(use => use != this))
                {
                    other._open.OnCommitOf(_open);
                }
            }

            _open.Clear();
            _transaction = null;
        }
    }

    private Row<TKey, TValue>? OwnRowOf(TKey key) => (_open.Find(key) ?? table.Committed.Find(key))?.Row;

    private object? ShownValueOf(TKey key)
    {
        lock (table.Gate)
        {
            return (OwnRowOf(key) ?? table.State.Content.Find(key)) is { } row ? row.Value : null;
        }
    }

    private Dictionary<TKey, Row<TKey, TValue>> OwnRows()
    {
        var rows = new Dictionary<TKey, Row<TKey, TValue>>(KeyComparer.Of<TKey>());
        foreach (OwnWrite<TKey, TValue> write in table.Committed.All.Concat(_open.All))
        {
            rows[write.Row.Key] = write.Row;
        }

        return rows;
    }

    private void Enter(TableTransaction transaction)
    {
        if (transaction.Ended.IsCompleted)
        {
            throw new InvalidOperationException($"The handler's transaction has ended. Await all work with the table of {table.Topic} in the handler.");
        }

        _transaction = transaction;
        _open.Enter(transaction.Call);
    }

    private OwnWrite<TKey, TValue> Add(TableTransaction transaction, Row<TKey, TValue> row, RecordScratch record, object? receiver)
    {
        _isWriter = true;
        if (_hasSkippedWait)
        {
            _hasSkippedWait = false;
            session.PauseFor([this]);
            throw transaction.Fail(new RepeatException($"its handler writes to the table of {table.Topic}, which first has to be current"));
        }

        lock (table.Gate)
        {
            Enter(transaction);
            RequireTurn(transaction, row.Key);
            if (_open.HasRead(row.Key))
            {
                Claim(transaction, row, record);
            }

            var write = new OwnWrite<TKey, TValue>(row) { Receiver = receiver, SentAt = table.Committed.Reads };
            _open.Add(write);
            return write;
        }
    }

    /// <summary>A transaction that meets another at a key gives way instead of waiting, so there is no deadlock.</summary>
    private void RequireTurn(TableTransaction transaction, TKey key)
    {
        TableTransaction? rival = null;
        foreach (TableUse<TKey, TValue> other in table.Uses)
        {
            rival = other != this && other._open.Find(key) is not null ? other._transaction : rival;
        }

        if (rival is not null || _open.IsOutdated(key))
        {
            table.Turn.IsNeeded = true;
            session.GiveWayTo(rival);
            throw transaction.Fail(new RepeatException(
                $"another service writes the key '{KeyText.Of(key)}' too. From now on, the services that write to {table.Topic} take turns"));
        }
    }

    /// <summary>The handler has read the key that it writes, so the key has to belong to the handler's partition.</summary>
    private void Claim(TableTransaction transaction, Row<TKey, TValue> row, RecordScratch record)
    {
        TopicPartition input = InputOf(transaction, row.Key);
        if (!_inputs.TryGetValue(input, out var self))
        {
            var owner = new KeyOwner(input, session.Group);
            _inputs[input] = self = (table.Owners.NumberOf(owner), owner.ClaimIn(table.Topic));
        }

        // Own writes must not hide another instance's claim, or that of a transaction that has committed.
        ReadOnlySpan<int> owners =
        [
            table.State.Content.OwnerOf(row.Key),
            table.Committed.Find(row.Key)?.Row.Owner ?? KeyOwners.None,
            _open.Find(row.Key)?.Row.Owner ?? KeyOwners.None,
        ];
        foreach (int number in owners)
        {
            if (number != KeyOwners.None && number != self.Number && !TakesTurnsWith(table.Owners[number], input))
            {
                throw transaction.Fail(ConflictAt(row.Key, table.Owners[number], input));
            }
        }

        if (!owners.ContainsAnyExcept(KeyOwners.None))
        {
            row.Owner = self.Number;
            record.AddHeader(KeyOwner.Header, self.Claim);
        }
    }

    private TopicPartition InputOf(TableTransaction transaction, TKey key)
    {
        session.UpdatesKeys = true;
        if (transaction.Input is not { } input)
        {
            throw transaction.Fail(new RepeatException(
                $"its handler reads and writes keys of {table.Topic}. From now on, each call of the handler gets the records of one partition"));
        }

        return !transaction.IsRedriven || session.Holds(input) ? input : throw new InvalidOperationException(
            $"The key '{KeyText.Of(key)}' of the table of {table.Topic} belongs to {input}, which another instance handles. "
                + "Put the record back again while only one instance runs.");
    }

    /// <summary>Owners can share a key only while this process has both of them. Different partitions also need the option.</summary>
    private bool TakesTurnsWith(KeyOwner owner, TopicPartition input) =>
        (owner.Input == input || table.SharesKeys)
        && table.Uses.Exists(use => use.Session.Group == owner.Group && use.Session.Holds(owner.Input));

    private KafkaException ConflictAt(TKey key, KeyOwner owner, TopicPartition input) => new(
        ErrorCode.PolicyViolation,
        $"The handlers of {owner.Input} in the group {owner.Group} and of {input} in the group {session.Group} both read and write the key "
            + $"'{KeyText.Of(key)}' of the table of {table.Topic}. They can run in different instances, which would lose updates. "
            + "Send all records that change this key to one partition, by giving them one topic and one key, and handle them in one group. "
            + $"If the key has moved because partitions were added, run one instance with {nameof(KafkaTableOptions.SharesKeysInProcess)} in the "
            + "table's options until it has no lag.");
}
