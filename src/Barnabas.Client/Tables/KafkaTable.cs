using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Tables.Content;
using Barnabas.Client.Tables.Reading;
using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Tables;

/// <summary>
/// The latest committed value of each key of a compacted topic, in memory. The table reads all partitions in the background,
/// from its construction until it is disposed. Thread-safe; a look-up takes no lock and allocates nothing.
/// </summary>
/// <remarks>
/// The members of the dictionary throw an <see cref="InvalidOperationException"/> until the table is ready, and a
/// <see cref="KafkaException"/> once it has failed. All callers share the keys and values, so nobody may change them.
/// <para>
/// In a handler of an exactly-once service, the table takes part in the transaction: the members of the dictionary also show what
/// that transaction and the earlier ones have written to the topic. There, a look-up takes a lock. No other code sees an
/// uncommitted write.
/// </para>
/// </remarks>
/// <typeparam name="TKey">Must compare by value. <c>byte[]</c> and <c>ReadOnlyMemory&lt;byte&gt;</c> compare by content here.</typeparam>
/// <typeparam name="TValue">The type of the values.</typeparam>
public sealed class KafkaTable<TKey, TValue> : IReadOnlyDictionary<TKey, TValue>, IAsyncDisposable, IDisposable
    where TKey : notnull
{
    private readonly ConsumerOptions _consumer;
    private readonly TableState<TKey, TValue> _state;
    private readonly TableLoop<TKey, TValue> _loop;
    private readonly SharedTable<TKey, TValue> _shared;

    /// <param name="topic">The table waits for the topic if it does not exist.</param>
    /// <param name="consumer">
    /// The connection and the deserializers. The settings of groups and commits, <c>auto.offset.reset</c>,
    /// <c>isolation.level</c> and <c>allow.auto.create.topics</c> have no effect.
    /// </param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="ClientConfigurationException">An option cannot be used.</exception>
    public KafkaTable(string topic, ConsumerOptions consumer, KafkaTableOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(topic);
        ArgumentNullException.ThrowIfNull(consumer);
        options ??= new KafkaTableOptions();
        options.Check();
        Topic = topic;
        _consumer = consumer;
        _state = new(topic, options, consumer.Time);
        _loop = new(topic, consumer, options, _state);
        _shared = new(topic, _state, new(topic, consumer, options, _loop.Deserializers), options);
    }

    public string Topic { get; }

    /// <summary>How current and how large the table is at this moment. Never throws.</summary>
    public KafkaTableStatus Status => _state.Status;

    /// <summary>The number of keys, including those whose value cannot be read.</summary>
    public int Count => Handler?.Use.Count() ?? _state.Content.Count;

    /// <summary>All keys, including those whose value cannot be read.</summary>
    public IEnumerable<TKey> Keys => Rows.Select(static row => row.Key);

    /// <inheritdoc cref="GetEnumerator"/>
    public IEnumerable<TValue> Values => Rows.Select(static row => row.Read());

    /// <summary>Completes when the table has stopped: with the failure, or with null after its disposal.</summary>
    internal Task<KafkaException?> Stopped => _state.Stopped;

    /// <inheritdoc cref="TableState{TKey, TValue}.HeldUp"/>
    internal Task HeldUp => _state.HeldUp;

    internal ISharedTable Shared => _shared;

    /// <summary>Null unless the caller is a handler whose transaction can write to the topic.</summary>
    private (TableTransaction Transaction, TableUse<TKey, TValue> Use)? Handler =>
        TableTransaction.Current is { } transaction && _shared.UseIn(transaction) is { } use ? (transaction, use) : null;

    private IEnumerable<Row<TKey, TValue>> Rows => Handler is var (transaction, use) ? use.Rows(transaction) : _state.Content.Rows;

    /// <exception cref="KeyNotFoundException">The table does not have the key.</exception>
    /// <exception cref="RecordDeserializationException">The key's latest value cannot be read.</exception>
    public TValue this[TKey key] => TryGetValue(key, out TValue? value)
        ? value
        : throw new KeyNotFoundException($"The table of {Topic} does not have the key '{key}'.");

    /// <summary>Also true if the key's value cannot be read.</summary>
    public bool ContainsKey(TKey key) => Find(key) is not null;

    /// <exception cref="RecordDeserializationException">The key's latest value cannot be read.</exception>
    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        Row<TKey, TValue>? row = Find(key);
        value = row is null ? default : row.Read();
        return row is not null;
    }

    /// <summary>
    /// Enumerates in no particular order, and each key at most once. This is no snapshot: it may or may not show the changes
    /// that arrive meanwhile.
    /// </summary>
    /// <exception cref="RecordDeserializationException">The enumeration has reached a value that cannot be read.</exception>
    public IEnumerator<KeyValuePair<TKey, TValue>> GetEnumerator() =>
        Rows.Select(static row => KeyValuePair.Create(row.Key, row.Read())).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>
    /// Sends a key's new value to the topic, in the transaction of the calling handler. The handler's look-ups show the value at
    /// once, and other code sees it after the commit. Like a producer's <c>Send</c>, this blocks only for a full buffer, or for a
    /// first request to the brokers or the schema registry.
    /// </summary>
    /// <param name="key">If the handler has also read this key, handlers of no other input partition may read and write it.</param>
    /// <param name="value">A new object, and not a changed one from a look-up: an abort cannot undo such a change.</param>
    /// <exception cref="InvalidOperationException">
    /// The caller is not a handler of a service with a <c>TransactionalProducer</c>. Or the value is the table's own mutable object,
    /// which stops the service.
    /// </exception>
    /// <exception cref="ClientConfigurationException">The table lacks a <see cref="KafkaTableOptions.ValueSerializer"/> or a key's serializer.</exception>
    /// <exception cref="ArgumentException">The table's deserializers cannot read back what its serializers have written.</exception>
    /// <exception cref="KafkaException">
    /// The key belongs to another input partition, or the topic is not compacted; both stop the service. Or the send has failed.
    /// </exception>
    public void Set(TKey key, TValue value)
    {
        var (transaction, use) = RequireHandler(key);
        use.RequireCompaction(transaction);
        use.RequireNew(transaction, key, value);
        use.Send(transaction, key, _shared.Codec.Serialize(key, value));
    }

    /// <summary>Like <see cref="Set"/>, but sends a tombstone, whether or not the table has the key.</summary>
    /// <inheritdoc cref="Set" path="/exception"/>
    public void Remove(TKey key)
    {
        var (transaction, use) = RequireHandler(key);
        use.Send(transaction, key, _shared.Codec.SerializeTombstone(key));
    }

    /// <summary>
    /// Waits until the table has every record that the topic had when the table was created. That includes waiting for the
    /// brokers, for the topic, and for the transactions that were open, so only the token limits the time.
    /// </summary>
    /// <exception cref="KafkaException">The table has failed: it is too large, or the cluster refuses the client.</exception>
    public Task WaitUntilReadyAsync(CancellationToken cancellation = default) => _state.WaitUntilReadyAsync(cancellation);

    /// <summary>
    /// Waits until look-ups show a record, or a later one of its key. For a record of a transaction, call this after the
    /// commit. After an abort, it completes once the table has skipped the record. A handler of an exactly-once service sees the
    /// records of its own transaction without a wait.
    /// </summary>
    /// <param name="sent">The result of the record's send.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="ArgumentException">The record is of another topic, or has no offset.</exception>
    /// <exception cref="KafkaTimeoutException"><c>default.api.timeout.ms</c> has passed.</exception>
    /// <exception cref="KafkaException">The table has failed.</exception>
    public async Task WaitForAsync(RecordMetadata sent, CancellationToken cancellation = default)
    {
        if (sent.Topic != Topic || sent.Offset < 0 || sent.Partition < 0)
        {
            throw new ArgumentException(
                $"The table of {Topic} cannot wait for {sent}: it needs a record that this topic has acknowledged.", nameof(sent));
        }

        await WaitAsync(sent, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Waits until look-ups show every record that was committed before this call, whoever wrote it. It asks the brokers for the
    /// topic's ends, so it also waits for the transactions that are open. Concurrent calls share their requests.
    /// </summary>
    /// <remarks>
    /// An exactly-once service waits by itself where its own writes need it. Once a handler's transaction has written to the topic, the
    /// table cannot read past that transaction, and this call completes at once.
    /// </remarks>
    /// <exception cref="KafkaTimeoutException"><c>default.api.timeout.ms</c> has passed.</exception>
    /// <exception cref="KafkaException">The table has failed.</exception>
    public Task WaitUntilCurrentAsync(CancellationToken cancellation = default) => WaitAsync(null, cancellation);

    /// <summary>
    /// Returns the keys whose tombstone hides a value in another partition, or that have gone back to such a value, each with the
    /// partitions that have its records. Send a tombstone to each of these, and then write the key again if it should have a value.
    /// </summary>
    /// <exception cref="InvalidOperationException">The table is not ready.</exception>
    /// <exception cref="KafkaException">The table has failed.</exception>
    public IReadOnlyDictionary<TKey, IReadOnlyList<int>> GetConflicts() => _state.GetConflicts();

    /// <summary>
    /// Returns a change for every key that the table has once it is ready, and then the later changes, until the table is
    /// disposed. The table never waits for the loop: if a key changes several times before the loop asks, the loop gets only the
    /// last change. The changes of different keys have no order.
    /// </summary>
    /// <exception cref="KafkaException">The table has failed.</exception>
    public async IAsyncEnumerable<KafkaTableChange<TKey, TValue>> WatchAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        ChangeQueue<TKey, TValue> queue = _state.Watch();
        try
        {
            while (await queue.TakeAsync(cancellation).ConfigureAwait(false) is { } changes)
            {
                foreach (KafkaTableChange<TKey, TValue> change in changes)
                {
                    cancellation.ThrowIfCancellationRequested();
                    yield return change;
                }
            }

            _state.ThrowIfFailed();
        }
        finally
        {
            _state.Unwatch(queue);
        }
    }

    /// <summary>Stops reading and releases the content. Waits and later look-ups get an <see cref="ObjectDisposedException"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        await _loop.DisposeAsync().ConfigureAwait(false);
        _shared.Codec.Dispose();
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => Blocking.Dispose(this);

    private Row<TKey, TValue>? Find(TKey key) => Handler is var (transaction, use) ? use.Find(transaction, key) : _state.Content.Find(key);

    private (TableTransaction Transaction, TableUse<TKey, TValue> Use) RequireHandler(TKey key)
    {
        // Unoptimized code would box a struct to compare it with null.
        if (!typeof(TKey).IsValueType && key is null)
        {
            throw new ArgumentNullException(nameof(key));
        }

        return Handler ?? throw new InvalidOperationException(
            $"The table of {Topic} can be changed only by a running handler of a service that has a TransactionalProducer, and reads "
                + "from the same cluster. Elsewhere, send the record with a producer.");
    }

    private async Task WaitAsync(RecordMetadata? sent, CancellationToken cancellation)
    {
        if (_shared.HasHandlerSent(sent))
        {
            // The table would wait for the very transaction that waits for the table.
            return;
        }

        try
        {
            await _state.WaitForAsync(sent, TimeSpan.FromMilliseconds(_consumer.DefaultApiTimeoutMs), cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException timeout)
        {
            string goal = sent is null ? "caught up" : $"read {sent}";
            throw new KafkaTimeoutException(
                $"The table of {Topic} has not {goal} after {_consumer.DefaultApiTimeoutMs} ms: {_state.Delay}.", timeout);
        }
    }
}
