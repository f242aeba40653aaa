using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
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

    /// <summary>How often a write that waits checks whether its topic still exists.</summary>
    private static readonly TimeSpan TopicCheckInterval = TimeSpan.FromSeconds(3);

    // The original may have fitted into its topic only because it was compressed.
    private readonly KafkaProducer<byte[]?, byte[]?> _producer = new(Connect(
        new ProducerOptions { LingerMs = 0, CompressionType = CompressionCodec.Lz4, MaxRequestSize = MaxRecordBytes, BufferMemory = MaxRecordBytes },
        context.Client));

    private bool _isRecreating;

    /// <summary>Whether a record that its topic refuses is sent again until the topic accepts it, instead of stopping the service.</summary>
    public bool RetriesRefusals { get; init; }

    /// <summary>The caller disposes the client.</summary>
    public AdminClient CreateAdmin() => new(Connect(new AdminOptions(), context.Client));

    public async Task CreateTopicsAsync(CancellationToken cancellation)
    {
        AdminClient admin = CreateAdmin();
        await using (admin.ConfigureAwait(false))
        {
            FailureTopicCreator creator = new(admin, topics, context.Logger);
            await context.RetryAsync("create its retry and dead-letter topics", () => creator.CreateMissingAsync(cancellation), cancellation)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Completes when the brokers have the record, so that the original may be committed.</summary>
    /// <exception cref="KafkaException">The topic refuses the record.</exception>
    public async Task WriteAsync(
        string topic, ConsumerRecord<byte[]?, byte[]?> original, RecordFailure failure, int attempts, CancellationToken leaving, CancellationToken cancellation)
    {
        Headers headers = FailureHeaders.Of(
            original, failure, attempts, context.Time.GetUtcNow(), context.Group, topics.RedriveTopicOf(original.Topic));
        // The timestamp is new, because retention would soon delete a record with an old one.
        var record = new ProducerRecord<byte[]?, byte[]?>(topic, null, null, original.Key, original.Value, headers);
        try
        {
            await context.RetryAsync($"write to {topic}", () => SendAsync(record, cancellation), leaving, IsTransient).ConfigureAwait(false);
        }
        catch (KafkaException refusal)
        {
            throw new KafkaException(
                refusal.Code,
                $"{original.TopicPartition}@{original.Offset} has failed and cannot be moved to {topic}, so the consumer stops: {refusal.Message} "
                + "Change the topic's settings, such as max.message.bytes, so that it accepts the record and its headers.",
                new AggregateException(refusal, failure.Exception));
        }
    }

    /// <summary>Records that are still unsent belong to cancelled deliveries, which were not committed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _producer.CloseAsync(context.Abort.IsCancellationRequested ? TimeSpan.Zero : CloseTime).ConfigureAwait(false);
        await _producer.DisposeAsync().ConfigureAwait(false);
    }

    private async Task SendAsync(ProducerRecord<byte[]?, byte[]?> record, CancellationToken cancellation)
    {
        Task sent = _producer.SendAsync(record, cancellation);
        for (int attempt = 1; !sent.IsCompleted; attempt++)
        {
            await sent.WaitAsync(TopicCheckInterval, context.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!sent.IsCompleted && _producer.Cluster.View.FindTopic(record.Topic) is { Error: ErrorCode.UnknownTopicOrPartition })
            {
                await RecreateTopicsAsync(attempt, cancellation).ConfigureAwait(false);
            }
        }

        await sent.ConfigureAwait(false);
    }

    /// <summary>Operators delete a dead-letter topic to empty it. One of the writes that wait for it creates it again.</summary>
    private async Task RecreateTopicsAsync(int attempt, CancellationToken cancellation)
    {
        if (Interlocked.Exchange(ref _isRecreating, true))
        {
            return;
        }

        try
        {
            AdminClient admin = CreateAdmin();
            await using (admin.ConfigureAwait(false))
            {
                await new FailureTopicCreator(admin, topics, context.Logger).CreateMissingAsync(cancellation).ConfigureAwait(false);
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
        failure.Code == ErrorCode.ClusterAuthorizationFailed || TransientFailures.Includes(failure) || (RetriesRefusals && !failure.IsFatal);

    private static TOptions Connect<TOptions>(TOptions options, ClientOptions like)
        where TOptions : ClientOptions
    {
        return (TOptions)((ClientOptions)options with
        {
            BootstrapServers = like.BootstrapServers,
            ClientId = like.ClientId,
            SecurityProtocol = like.SecurityProtocol,
            Tls = like.Tls,
            Sasl = like.Sasl,
            SocketConnectionSetupTimeoutMs = like.SocketConnectionSetupTimeoutMs,
            SocketConnectionSetupTimeoutMaxMs = like.SocketConnectionSetupTimeoutMaxMs,
            ConnectionsMaxIdleMs = like.ConnectionsMaxIdleMs,
            MetadataMaxAgeMs = like.MetadataMaxAgeMs,
            MetadataRecoveryStrategy = like.MetadataRecoveryStrategy,
            MetadataClusterCheckEnable = like.MetadataClusterCheckEnable,
            EnableMetricsPush = options.EnableMetricsPush && like.EnableMetricsPush,
            Time = like.Time,
            Logging = like.Logging,
            Dialer = like.Dialer,
        });
    }
}
