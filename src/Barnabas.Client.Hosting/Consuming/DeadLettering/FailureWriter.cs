using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Hosting.Health;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Redriving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>Creates the retry and dead-letter topics and writes to them, with the consumer's connection settings. Thread-safe.</summary>
internal sealed class FailureWriter(FailureTopics topics, HandlingContext context) : IAsyncDisposable
{
    /// <summary>The topic's <c>max.message.bytes</c> should decide what is too large, not the producer.</summary>
    private const int MaxRecordBytes = Redrive.MaxRecordBytes;

    /// <summary>A producer that gets no time to close warns of lost records, even if it has none.</summary>
    private static readonly TimeSpan CloseTime = TimeSpan.FromSeconds(5);

    /// <summary>How often the writer looks for a topic that it waits for.</summary>
    private static readonly TimeSpan TopicCheckInterval = TimeSpan.FromSeconds(3);

    /// <summary>A record keeps its codec: it may fit only with that one, and the cluster may refuse others.</summary>
    private readonly Dictionary<CompressionCodec, KafkaProducer<byte[]?, byte[]?>> _producers = [];

    /// <summary>Guards the producers, and <see cref="_closing"/>.</summary>
    private readonly Lock _gate = new();

    /// <summary>The producers that have failed and were replaced.</summary>
    private readonly List<Task> _closing = [];

    /// <summary>The source topics whose failure topics have been created.</summary>
    private readonly ConcurrentDictionary<string, bool> _prepared = [];

    private bool _isRecreating;

    /// <summary>Whether a record that its topic refuses is sent again until the topic accepts it, instead of stopping the service.</summary>
    public bool RetriesRefusals { get; init; }

    /// <summary>Whether the failure topics of any source are known to exist.</summary>
    public bool HasPrepared => !_prepared.IsEmpty;

    /// <summary>The metadata of a hosted consumer. With a pattern, it has to learn of new retry topics.</summary>
    public ClusterClient? Reader { get; init; }

    /// <summary>Creates and checks the topics at a hosted consumer's start, and keeps trying after transient failures.</summary>
    public Task CreateTopicsAsync(CancellationToken cancellation) => WithRetriesAsync(
        async admin =>
        {
            var creator = new FailureTopicCreator(admin, topics, topics.Sources, context.Logger) { AwaitsSources = true };
            await CreateAsync(creator, cancellation).ConfigureAwait(false);
            var check = new RetryTopicCheck(admin, topics, context.Logger);
            await check.FindRetiredAsync(creator.Existing, cancellation).ConfigureAwait(false);
            await check.OutlastDelaysAsync(topics.All.Union(creator.Existing), cancellation).ConfigureAwait(false);
        },
        cancellation);

    /// <summary>Makes one attempt to create the topics. A write creates those that are still missing.</summary>
    public Task CreateTopicsAsync(IAdminClient admin, CancellationToken cancellation) =>
        CreateAsync(new FailureTopicCreator(admin, topics, topics.Sources, context.Logger) { AwaitsSources = true }, cancellation);

    /// <summary>Creates the postponed topics of each source as soon as the <see cref="Reader"/> finds that source.</summary>
    /// <param name="ending">Ends the wait without an exception.</param>
    public Task CreatePostponedAsync(CancellationToken ending) =>
        Task.WhenAll(topics.Postponed.Select(source => CreatePostponedAsync(source, ending)));

    /// <summary>
    /// Creates at a topic's first failure what the start has left out, which for a pattern is everything. Only then are the
    /// names of its failure topics known, so call it before choosing one to write to.
    /// </summary>
    public async Task PrepareAsync(string source, CancellationToken cancellation)
    {
        if (!_prepared.ContainsKey(source))
        {
            await WithRetriesAsync(
                admin => CreateAsync(new FailureTopicCreator(admin, topics, [source], context.Logger), cancellation),
                cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Completes when the brokers have the record, so that the original may be committed.</summary>
    /// <exception cref="KafkaException">The topic refuses the record.</exception>
    public async Task WriteAsync(
        string topic, ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, CancellationToken leaving, CancellationToken cancellation)
    {
        ProducerRecord<byte[]?, byte[]?> record = LetterOf(topic, original, failure, attempts);
        try
        {
            await context.RetryAsync($"write to {topic}", () => SendAsync(record, original, cancellation), leaving, IsTransient).ConfigureAwait(false);
        }
        catch (KafkaException refusal)
        {
            throw Refused(topic, original, failure, refusal);
        }
    }

    /// <summary>Makes one attempt to create what is missing, and one to write the dead letter. Returns its topic.</summary>
    /// <exception cref="KafkaException">One of them has failed.</exception>
    public async Task<string> WriteDeadLetterOnceAsync(
        ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, CancellationToken leaving)
    {
        using Waits.Call wait = context.Waits.Begin($"write to {topics.DeadLetterTopicOf(original.Topic)}");
        if (!_prepared.ContainsKey(original.Topic))
        {
            AdminClient admin = SideClients.AdminLike(context.Client);
            await using (admin.ConfigureAwait(false))
            {
                await CreateAsync(new FailureTopicCreator(admin, topics, [original.Topic], context.Logger), leaving).ConfigureAwait(false);
            }
        }

        string topic = topics.DeadLetterTopicOf(original.Topic);
        await SendAsync(LetterOf(topic, original, failure, attempts), original, context.Abort).ConfigureAwait(false);
        return topic;
    }

    /// <summary>Writes with the producer of an exactly-once service. Transient failures are the caller's to retry.</summary>
    public async Task WriteInTransactionAsync(
        ICopyingProducer producer,
        string topic,
        ConsumerRecord<byte[]?, byte[]?> original,
        RecordFailure failure,
        int attempts,
        Func<Func<Task>, Task> inTransaction)
    {
        ProducerRecord<byte[]?, byte[]?> record = LetterOf(topic, original, failure, attempts);
        using Waits.Call wait = context.Waits.Begin($"write to {topic}");
        try
        {
            await WithCodecAsync(original.Codec, codec => inTransaction(() => CopyAsync(codec))).ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (!refusal.IsFatal && !TransientFailures.Includes(refusal))
        {
            throw Refused(topic, original, failure, refusal);
        }

        Task CopyAsync(CompressionCodec codec) =>
            WatchAsync(producer.CopyAsync(record, codec, context.Abort), producer.Cluster, topic, original.Topic, context.Abort);
    }

    /// <summary>Records that are still unsent belong to cancelled deliveries, which were not committed.</summary>
    public async ValueTask DisposeAsync()
    {
        TimeSpan timeout = context.Abort.IsCancellationRequested ? TimeSpan.Zero : CloseTime;
        Task closed;
        lock (_gate)
        {
            closed = Task.WhenAll([.. _closing, .. _producers.Values.Select(producer => producer.CloseAsync(timeout))]);
        }

        await closed.ConfigureAwait(false);
    }

    /// <summary>A topic that the service has not created may have no room for the headers, unless the record is compressed.</summary>
    private static async Task WithCodecAsync(CompressionCodec codec, Func<CompressionCodec, Task> send)
    {
        try
        {
            await send(codec).ConfigureAwait(false);
        }
        catch (KafkaException refusal) when (refusal.Code == ErrorCode.MessageTooLarge && codec != CompressionCodec.Lz4)
        {
            await send(CompressionCodec.Lz4).ConfigureAwait(false);
        }
    }

    private static KafkaException Refused(string topic, ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, KafkaException refusal) => new(
        refusal.Code,
        $"{original.TopicPartition}@{original.Offset} has failed and cannot be moved to {topic}, so the consumer stops: {refusal.Message} "
        + "Change the topic's settings, such as max.message.bytes, so that it accepts the record and its headers.",
        new AggregateException(refusal, failure.Exception));

    private Task SendAsync(ProducerRecord<byte[]?, byte[]?> record, ConsumerRecord<byte[]?, byte[]?> original, CancellationToken cancellation) =>
        WithCodecAsync(original.Codec, async codec =>
        {
            KafkaProducer<byte[]?, byte[]?> producer = ProducerOf(codec);
            try
            {
                await WatchAsync(producer.SendAsync(record, cancellation), producer.Cluster, record.Topic, original.Topic, cancellation)
                    .ConfigureAwait(false);
            }
            catch (Exception lost) when (producer.HasFailed && lost is not OperationCanceledException)
            {
                throw new KafkaException(ErrorCode.NetworkException, $"The producer has failed, and is replaced: {lost.Message}", lost);
            }
        });

    private ProducerRecord<byte[]?, byte[]?> LetterOf(string topic, ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts)
    {
        Headers headers = FailureHeaders.Of(
            original, failure, attempts, context.Time.GetUtcNow(), context.Group, topics.RedriveTopicOf(original.Topic));
        // The timestamp is new, because retention would soon delete a record with an old one.
        return new(topic, null, null, original.Key, original.Value, headers);
    }

    private KafkaProducer<byte[]?, byte[]?> ProducerOf(CompressionCodec codec)
    {
        lock (_gate)
        {
            KafkaProducer<byte[]?, byte[]?>? producer = _producers.GetValueOrDefault(codec);
            if (producer is { HasFailed: false })
            {
                return producer;
            }

            _closing.RemoveAll(static closing => closing.IsCompletedSuccessfully);
            _closing.Add(producer?.CloseAsync(CloseTime) ?? Task.CompletedTask);
            return _producers[codec] = Create();
        }

        KafkaProducer<byte[]?, byte[]?> Create() => new(SideClients.Connect(
            new ProducerOptions
            {
                LingerMs = 0,
                CompressionType = codec,
                MaxRequestSize = MaxRecordBytes,
                BufferMemory = MaxRecordBytes,

                // The brokers would create a deleted topic again with their default retention.
                IsDeclaredTopic = static (_, _) => true,
            },
            context.Client));
    }

    private async Task CreateAsync(FailureTopicCreator creator, CancellationToken cancellation)
    {
        foreach (string source in await creator.CreateMissingAsync(cancellation).ConfigureAwait(false))
        {
            _prepared[source] = true;
        }
    }

    private async Task CreatePostponedAsync(string source, CancellationToken ending)
    {
        try
        {
            while (!_prepared.ContainsKey(source) && Reader?.View.FindTopic(source)?.Error != ErrorCode.None)
            {
                await Task.Delay(TopicCheckInterval, context.Time, ending).ConfigureAwait(false);
            }

            await PrepareAsync(source, ending).ConfigureAwait(false);
        }
        catch (KafkaException refusal)
        {
            // The source's first failed record makes the next attempt, whose refusal stops the service.
            ConsumerServiceLog.WillRetry(context.Logger, refusal, "create its retry and dead-letter topics", 1);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The next start tries again.
        }
    }

    private async Task WithRetriesAsync(Func<IAdminClient, Task> create, CancellationToken cancellation)
    {
        AdminClient admin = SideClients.AdminLike(context.Client);
        await using (admin.ConfigureAwait(false))
        {
            await context.RetryAsync("create its retry and dead-letter topics", () => create(admin), cancellation, IsTransient)
                .ConfigureAwait(false);
        }
    }

    private async Task WatchAsync(Task sent, ClusterClient cluster, string topic, string source, CancellationToken cancellation)
    {
        for (int attempt = 1; !sent.IsCompleted; attempt++)
        {
            await sent.WaitAsync(TopicCheckInterval, context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!sent.IsCompleted && cluster.View.FindTopic(topic) is { Error: ErrorCode.UnknownTopicOrPartition })
            {
                await RecreateTopicsAsync(source, attempt, cancellation).ConfigureAwait(false);
            }
        }

        await sent.ConfigureAwait(false);
        if (topics.Pattern is not null && Reader?.View.FindTopic(topic) is null)
        {
            Reader?.RequestUpdate();
        }
    }

    /// <summary>Operators delete a dead-letter topic to empty it. One of the writes that wait for it creates it again.</summary>
    private async Task RecreateTopicsAsync(string source, int attempt, CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _isRecreating, true))
        {
            return;
        }

        try
        {
            AdminClient admin = SideClients.AdminLike(context.Client);
            await using (admin.ConfigureAwait(false))
            {
                FailureTopicCreator creator = new(admin, topics, [source], context.Logger);
                await creator.CreateMissingAsync(cancellation).ConfigureAwait(false);
            }
        }
        catch (KafkaException failure)
        {
            ConsumerServiceLog.WillRetry(context.Logger, failure, "create its retry and dead-letter topics", attempt);
        }
        finally
        {
            Volatile.Write(ref _isRecreating, false);
        }
    }

    /// <summary>A client that may not write to any topic gets no producer id, and that missing ACL is reported as one on the cluster.</summary>
    private bool IsTransient(KafkaException failure) =>
        failure.Code == ErrorCode.ClusterAuthorizationFailed || TransientFailures.Includes(failure) || RetriesRefusals;
}
