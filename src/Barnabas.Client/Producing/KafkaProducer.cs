using System.Collections.Immutable;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Producing.Partitioning;
using Barnabas.Client.Producing.Sending;
using Barnabas.Client.Producing.Transactions;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Producing;

/// <summary>
/// Sends records to a Kafka cluster. An application needs only one, shared by all its threads. Records are collected into batches by partition, which one loop
/// sends; <see cref="DisposeAsync"/> sends the remaining ones. Thread-safe.
/// </summary>
public sealed class KafkaProducer<TKey, TValue> : IKafkaProducer<TKey, TValue>, ICopyingProducer, IWatchedProducer
{
    private readonly ProducerOptions _options;
    private readonly RecordSerializer<TKey, TValue> _serializer;
    private readonly InterceptorChain<TKey, TValue> _interceptors;
    private readonly ClusterClient _cluster;
    private readonly RecordAccumulator _accumulator;
    private readonly RecordAppender _appender;
    private readonly DeliveryReporter _reporter;
    private readonly ProducerMetrics _metrics;
    private readonly ProducerTelemetry _telemetry;
    private readonly MetricsPusher _pusher;
    private readonly ProducerLoop _loop;
    private readonly TransactionManager? _transactions;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly UnnoticedFailures _unnoticed = new();
    private readonly CancellationTokenSource _closing = new();
    private volatile ISendWatcher? _watcher;
    private int _isClosed;

    /// <summary>Creates a producer. Dispose it to send the records that are still buffered.</summary>
    /// <exception cref="ClientConfigurationException">An option has a value that is not accepted; the message names it.</exception>
    public KafkaProducer(ProducerOptions options)
        : this(options, RandomFactory.New())
    {
    }

    /// <param name="options">The producer's settings.</param>
    /// <param name="random">For jitter and the choice of partitions; the producer owns it from here on.</param>
    internal KafkaProducer(ProducerOptions options, Random random)
    {
        options = options.ClientId.Length > 0 ? options : options with { ClientId = "producer" };
        _options = options;
        _time = options.Time;
        _logger = options.Logging.CreateLogger("Barnabas.Client.Producing.KafkaProducer");
        ProducerTable.Table.Start(options, _logger);
        ProducerOptionRules.Check(options);
        _serializer = new(options);
        _interceptors = new(options.Interceptors, _logger);
        Partitioner = options.Partitioner ?? (options.PartitionerIgnoreKeys ? new UniformStickyPartitioner() : new DefaultPartitioner());
        var wakeup = new LoopSignal(_time, "Kafka producer");
        long NowMs() => _time.MonotonicMs;
        _accumulator = new(options, new Random(random.Next()), NowMs, wakeup.Signal);
        // A few more requests than allowed for records: those for metadata and a producer id share the connections, and must not take the place of records.
        _cluster = new(options, new Random(random.Next()), allowAutoCreation: true, options.MaxInFlightRequestsPerConnection + 3, _accumulator.ShrinkIfIdle);
        _appender = new(options, _cluster, _accumulator, Partitioner, _closing.Token);
        // In a transaction, the commit throws the failure.
        _reporter = new(_interceptors.OnAcknowledgement, _logger) { OnUnnoticed = options.TransactionalId is null ? _unnoticed.Add : null };
        _telemetry = new(options);
        _metrics = new(options, _accumulator.Memory, _telemetry, NowMs);
        _pusher = new(options, _cluster, _metrics.Pushed.All, _logger);
        var settings = new SenderSettings(options);
        var machine = new SenderMachine(settings, _accumulator, new Backoff(options.RetryBackoffMs, options.RetryBackoffMaxMs, new Random(random.Next())));
        _loop = new(_cluster, _accumulator, machine, _reporter, _metrics, wakeup, NowMs, _logger);
        if (options.TransactionalId is not null)
        {
            _transactions = new(options, new(options, _cluster, new Random(random.Next()), _closing.Token), _loop, () => DrainAsync(CancellationToken.None), _logger);
        }
    }

    /// <summary>For the outbox and hosted services, which read the metadata to learn why a send waits.</summary>
    internal ClusterClient Cluster => _cluster;

    internal IPartitioner Partitioner { get; }

    /// <inheritdoc cref="TransactionCoordinatorClient.AwaitsEarlier"/>
    internal bool AwaitsEarlierTransaction => _transactions is { AwaitsEarlier: true };

    /// <inheritdoc cref="ProducerLoop.HasFailed"/>
    internal bool HasFailed => _loop.HasFailed;

    ClusterClient ICopyingProducer.Cluster => _cluster;

    ISendWatcher? IWatchedProducer.Watcher { set => _watcher = value; }

    /// <inheritdoc/>
    public Task<RecordMetadata> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken cancellation = default)
    {
        if (cancellation.IsCancellationRequested)
        {
            if (_transactions is { IsOpen: true })
            {
                _transactions.OnUnsent(new OperationCanceledException($"A send to {record.Topic} was cancelled.", cancellation));
            }

            return Task.FromCanceled<RecordMetadata>(cancellation);
        }

        object? receiver = null;
        bool isAccepted = false;
        try
        {
            ThrowIfClosed();
            _transactions?.OnSend();
            isAccepted = true;
            record = _interceptors.OnSend(record);
            var delivery = new TaskCompletionSource<RecordMetadata>(TaskCreationOptions.RunContinuationsAsynchronously);
            receiver = _telemetry.Begin(ref record, delivery);
            Task appending = Append(record, receiver, isBounded: !_reporter.IsReporting, cancellation, out _);
            return !appending.IsCompletedSuccessfully ? AwaitAsync(record, receiver, appending, delivery.Task, cancellation)
                : cancellation.CanBeCanceled ? delivery.Task.WaitAsync(cancellation)
                : delivery.Task;
        }
        catch (Exception e)
        {
            Fail(record, receiver, e, isAccepted);
            return Task.FromException<RecordMetadata>(e);
        }
    }

    /// <inheritdoc/>
    public void Send(ProducerRecord<TKey, TValue> record, DeliveryCallback? callback = null)
    {
        try
        {
            ThrowIfClosed();
            _transactions?.OnSend();
        }
        catch
        {
            _metrics.OnUnsent();
            throw;
        }

        record = _interceptors.OnSend(record);
        var delivery = callback is null && _transactions is null ? HandlerSends.AddDelivery() : null;
        object? receiver = _telemetry.Begin(ref record, (object?)callback ?? delivery);
        Task? appending = null;
        try
        {
            appending = Append(record, receiver, isBounded: false, CancellationToken.None, out int? copiedBytes);
            if (!appending.IsCompletedSuccessfully && BlockOrDetach(record, appending, copiedBytes) is { } detached)
            {
                bool isWatched = HandlerSends.TryAdd(detached) || callback is not null || delivery is not null;
                _ = ReportIfUnsentAsync(UnsentRecord.MetadataOf(record), receiver, detached, isWatched);
            }
        }
        catch (Exception e)
        {
            // The caller gets the failure, so its service has nothing to wait for.
            delivery?.TrySetResult(default);
            Fail(record, receiver, e, failsTransaction: appending is null);
            throw;
        }
    }

    void IWatchedProducer.Send(string topic, RecordScratch record, object? receiver)
    {
        TransactionManager transactions = RequireTransactions();
        transactions.OnSend();
        try
        {
            Task appending = Append(record, receiver, _accumulator.Topic(topic), isBounded: false, CancellationToken.None, out _);
            using ThreadLoan? loan = appending.IsCompleted ? null : new ThreadLoan();
            appending.GetAwaiter().GetResult();
        }
        catch (Exception failure)
        {
            transactions.OnUnsent(failure);
            _metrics.OnUnsent();
            throw;
        }
    }

    async Task ICopyingProducer.CopyAsync(ProducerRecord<byte[]?, byte[]?> record, CompressionCodec codec, CancellationToken cancellation)
    {
        ThrowIfClosed();
        _transactions?.OnSend();
        ISerializer<byte[]?> bytes = BuiltInSerialization.Resolve<byte[]?>("value.serializer", (ISerializer?)null);
        var serialized = new RecordScratch { IgnoresMaxRequestSize = true };
        serialized.Encode(record, record.Timestamp ?? _time.GetUtcNow().ToUnixTimeMilliseconds(), bytes, bytes);
        TopicQueues topic = _accumulator.Topic(record.Topic);
        topic.Codec = codec;
        var delivery = new TaskCompletionSource<RecordMetadata>(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            await QueueAsync(serialized, delivery, topic, Task.CompletedTask, isBounded: false, cancellation).ConfigureAwait(false);
        }
        catch
        {
            _metrics.OnUnsent();
            throw;
        }

        await delivery.Task.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task FlushAsync(CancellationToken cancellation = default)
    {
        long noticed = _unnoticed.Noticed;
        await DrainAsync(cancellation).ConfigureAwait(false);
        await HandlerSends.WaitAsync(cancellation).ConfigureAwait(false);
        _unnoticed.ThrowIfAnySince(noticed);
    }

    /// <inheritdoc/>
    public async Task<ImmutableArray<PartitionView>> PartitionsForAsync(string topic, CancellationToken cancellation = default)
    {
        ThrowIfClosed();
        return (await _appender.FindTopicAsync(topic, cancellation).ConfigureAwait(false)).Partitions;
    }

    int ITransactionalProducer.TransactionTimeoutMs => _options.TransactionTimeoutMs;

    /// <inheritdoc/>
    public Task InitTransactionsAsync(CancellationToken cancellation = default) => RequireTransactions().InitAsync(cancellation);

    /// <inheritdoc/>
    public ProducerTransaction BeginTransaction()
    {
        TransactionManager transactions = RequireTransactions();
        TransactionHandle transaction = transactions.Begin();
        TransactionStart.OnBegun(this);
        return new(new OneTransaction(this, transaction))
        {
            Phase = () => transactions.PhaseOf(transaction),
            AbortOwn = () => RequireTransactions().AbortOwnAsync(transaction),
            AbortIfOpen = () => AbortOpenTransactionAsync(transaction, CancellationToken.None),
        };
    }

    /// <inheritdoc/>
    public Task SendOffsetsToTransactionAsync(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation = default) =>
        RequireTransactions().SendOffsetsAsync(offsets, group, cancellation);

    /// <inheritdoc/>
    public Task CommitTransactionAsync(CancellationToken cancellation = default) =>
        cancellation.IsCancellationRequested ? Task.FromCanceled(cancellation) : RequireTransactions().CommitAsync(null, cancellation);

    /// <inheritdoc/>
    public Task AbortTransactionAsync(CancellationToken cancellation = default) => RequireTransactions().AbortAsync(null, cancellation);

    /// <inheritdoc/>
    public async Task CloseAsync(TimeSpan timeout)
    {
        using CancellationTokenSource deadline = _time.Limit(timeout);
        if (Interlocked.Exchange(ref _isClosed, 1) != 0)
        {
            await _loop.Ended.ConfigureAwait(false);
            return;
        }

        try
        {
            await AbortOpenTransactionAsync(transaction: null, deadline.Token).ConfigureAwait(false);
            await _appender.WaitForQueuedSendsAsync(deadline.Token).ConfigureAwait(false);
            _loop.Close();
            await _loop.Ended.WaitAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            ProducerLog.ClosedByForce(_logger, _options.ClientId, (long)timeout.TotalMilliseconds);
            await _closing.CancelAsync().ConfigureAwait(false);
            await _appender.WaitForReportsAsync(CancellationToken.None).ConfigureAwait(false);
            _loop.Abort(RecordAccumulator.Closed());
            await _loop.Ended.ConfigureAwait(false);
        }

        await _pusher.CloseAsync(deadline.Token).ConfigureAwait(false);
        await _cluster.DisposeAsync().ConfigureAwait(false);
        _loop.Dispose();
        _metrics.Dispose();
        _telemetry.Dispose();
        _serializer.Dispose();
        _closing.Dispose();
        ProducerLog.Closed(_logger, _options.ClientId);
        _unnoticed.ThrowIfAnySince(_unnoticed.Noticed);
    }

    /// <summary>
    /// Sends the remaining records and closes the producer, like <see cref="CloseAsync"/> without a timeout.
    /// </summary>
    /// <exception cref="KafkaException">As for <see cref="FlushAsync"/>. The producer is closed all the same.</exception>
    public async ValueTask DisposeAsync() => await CloseAsync(Timeout.InfiniteTimeSpan).ConfigureAwait(false);

    /// <summary>Like <see cref="DisposeAsync"/>, for callers that cannot await it: blocks until the remaining records are sent.</summary>
    public void Dispose() => Blocking.Dispose(this);

    private TransactionManager RequireTransactions()
    {
        ThrowIfClosed();
        return _transactions ?? throw new InvalidOperationException("The producer has no transactional.id (ProducerOptions.TransactionalId), which transactions need.");
    }

    /// <summary>Unblocks the consumers that would otherwise wait until the brokers abort the transaction.</summary>
    private async Task AbortOpenTransactionAsync(TransactionHandle? transaction, CancellationToken cancellation)
    {
        if (_transactions is not { } transactions)
        {
            return;
        }

        try
        {
            await transactions.WaitForEndAsync(transaction, cancellation).ConfigureAwait(false);
            await transactions.AbortIfOpenAsync(transaction, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            ProducerLog.TransactionLeftOpen(_logger, _options.TransactionalId!, failure.Message);
        }
    }

    private void ThrowIfClosed()
    {
        if (Volatile.Read(ref _isClosed) != 0)
        {
            throw RecordAccumulator.Closed();
        }
    }

    private async Task DrainAsync(CancellationToken cancellation)
    {
        await _appender.WaitForQueuedSendsAsync(cancellation).ConfigureAwait(false);
        if (!_loop.Ended.IsCompleted)
        {
            await Task.WhenAny(_loop.FlushAsync(), _loop.Ended).WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Blocks the caller of <c>Send</c> until its queued record is in the buffer, so that the caller learns of a failure
    /// before it commits anything. If the record has to wait without its caller instead, returns that wait.
    /// </summary>
    private Task? BlockOrDetach(ProducerRecord<TKey, TValue> record, Task appending, int? copiedBytes)
    {
        if (_reporter.IsReporting)
        {
            // The caller is a callback, whose thread frees the memory that the record may be waiting for.
            return appending;
        }

        // The records ahead need the pool also after their metadata has arrived. Only a full buffer has to slow its callers down.
        TopicQueues topic = _accumulator.Topic(record.Topic);
        bool awaitsMetadata = topic.HasWaitingWithoutMetadata;
        using ThreadLoan? loan = awaitsMetadata || _accumulator.Memory.Waiting == 0 ? new ThreadLoan() : null;
        bool waitsForOthers = awaitsMetadata && !_appender.LacksMetadata(topic, record.Partition);

        // A transaction's commit would time out together with a detached record, and so leave the transaction in doubt.
        bool mayDetach = loan is not null && _transactions is null && !appending.IsCompleted;
        if (mayDetach && copiedBytes is { } bytes && (waitsForOthers || !loan!.CanBlock) && _appender.TryDetach(appending, bytes) is { } detached)
        {
            return detached;
        }

        // The task does not depend on the caller's synchronization context.
        appending.GetAwaiter().GetResult();
        return null;
    }

    /// <summary>
    /// Serializes a record and puts it into the buffer. Returns a completed task if that is possible immediately.
    /// <paramref name="copiedBytes"/> is the size of a queued record, unless its serializer still needs the original.
    /// </summary>
    private Task Append(ProducerRecord<TKey, TValue> record, object? receiver, bool isBounded, CancellationToken cancellation, out int? copiedBytes)
    {
        copiedBytes = null;
        record.Check();
        TopicQueues topic = _accumulator.Topic(record.Topic);
        ISendWatcher? watcher = _watcher is { } any && any.Watches(record.Topic) ? any : null;
        ValueTask serializing = default;
        RecordScratch serialized = watcher is null
            ? _serializer.Serialize(record, cancellation, out serializing)
            : _serializer.SerializeNow(record, cancellation);
        if (!serializing.IsCompleted)
        {
            return QueueAsync(serialized, receiver, topic, serializing.AsTask(), isBounded, cancellation);
        }

        try
        {
            serializing.GetAwaiter().GetResult();
            receiver = watcher is null ? receiver : watcher.OnSend(record.Topic, serialized, receiver);
            return Append(serialized, receiver, topic, isBounded, cancellation, out copiedBytes);
        }
        finally
        {
            serialized.IsInUse = false;
        }
    }

    /// <summary>Puts a serialized record into the buffer, or queues a copy of it.</summary>
    private Task Append(RecordScratch record, object? receiver, TopicQueues topic, bool isBounded, CancellationToken cancellation, out int? copiedBytes)
    {
        copiedBytes = null;
        if (_appender.TryAppend(record, receiver, topic))
        {
            return Task.CompletedTask;
        }

        RecordScratch copy = record.Copy();
        copiedBytes = copy.Capacity;
        return QueueAsync(copy, receiver, topic, Task.CompletedTask, isBounded, cancellation);
    }

    private Task QueueAsync(RecordScratch record, object? receiver, TopicQueues topic, Task serializing, bool isBounded, CancellationToken cancellation)
    {
        return _transactions?.Queued.RunAsync(AppendAsync) ?? AppendAsync(CancellationToken.None);

        Task AppendAsync(CancellationToken aborted) => _appender.AppendAsync(record, receiver, topic, serializing, isBounded, cancellation, aborted);
    }

    private async Task<RecordMetadata> AwaitAsync(ProducerRecord<TKey, TValue> record, object? receiver, Task appending, Task<RecordMetadata> delivery, CancellationToken cancellation)
    {
        try
        {
            await appending.ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Fail(record, receiver, e, failsTransaction: false);
            throw;
        }

        return await delivery.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Passes the failure of a detached send to the loop, because its caller has returned. In a transaction, the commit throws it.</summary>
    private async Task ReportIfUnsentAsync(RecordMetadata metadata, object? receiver, Task appending, bool isWatched)
    {
        var reported = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task earlier = _accumulator.Topic(metadata.TopicPartition.Topic).ExchangeLastReport(reported.Task);
        await earlier.ConfigureAwait(false);
        await appending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!appending.IsCompletedSuccessfully)
        {
            Exception failure = appending.Exception?.InnerException ?? new TaskCanceledException(appending);
            var unsent = new UnsentRecord(receiver, metadata, UnsentRecord.ErrorOf(failure));
            if (!isWatched && _transactions is null)
            {
                _unnoticed.Add(unsent.Error);
            }

            _metrics.OnUnsent();
            _loop.ReportUnsent(unsent);
        }

        reported.SetResult();
    }

    /// <summary>Reports a record that failed before it was buffered. If it was queued, <see cref="QueuedSends"/> has already failed its transaction.</summary>
    private void Fail(ProducerRecord<TKey, TValue> record, object? receiver, Exception failure, bool failsTransaction)
    {
        if (failsTransaction)
        {
            _transactions?.OnUnsent(failure);
        }

        _metrics.OnUnsent();
        ProducerTelemetry.Fail(record, receiver, failure);
        _interceptors.OnFailedSend(record, failure);
    }

    /// <summary>The producer as a scope sees it: an interrupted commit or abort keeps its outcome for the scope.</summary>
    private sealed class OneTransaction(KafkaProducer<TKey, TValue> producer, TransactionHandle transaction) : ITransactionalProducer
    {
        public Task SendOffsetsToTransactionAsync(
            IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation) =>
            producer.RequireTransactions().SendOffsetsAsync(offsets, group, cancellation);

        public Task CommitTransactionAsync(CancellationToken cancellation) =>
            producer.RequireTransactions().CommitAsync(transaction, cancellation);

        public Task AbortTransactionAsync(CancellationToken cancellation) =>
            producer.RequireTransactions().AbortAsync(transaction, cancellation);
    }
}
