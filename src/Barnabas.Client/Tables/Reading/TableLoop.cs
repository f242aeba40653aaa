using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Errors;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tables.Reading;

/// <summary>
/// A table's background work, which starts with the construction: one loop reads the topic, and another surveys it. Whenever the
/// log does not continue what has been read, a new consumer reads it again from the start.
/// </summary>
internal sealed class TableLoop<TKey, TValue> : IAsyncDisposable
    where TKey : notnull
{
    private const long MaxSurveyIntervalMs = 5000;
    private const string Recreated = "the topic was restored or created again";

    /// <summary>A poll returns early only with records, but new surveys and positions that pass markers matter too.</summary>
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(100);

    private readonly string _topic;
    private readonly ConsumerOptions _consumer;
    private readonly KafkaTableOptions _options;
    private readonly TableState<TKey, TValue> _state;
    private readonly GuardedDeserializer<TKey> _keys;
    private readonly ILogger _logger;
    private readonly TableWarnings _warnings;
    private readonly TopicSurveyor _surveyor;

    /// <summary>Has no timer and is not disposed, because a table may be disposed twice.</summary>
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;

    /// <exception cref="ClientConfigurationException">An option cannot be used.</exception>
    public TableLoop(string topic, ConsumerOptions consumer, KafkaTableOptions options, TableState<TKey, TValue> state)
    {
        if (!consumer.Interceptors.IsDefaultOrEmpty)
        {
            throw new ClientConfigurationException($"The table of {topic} cannot use interceptor.classes. Use a deserializer, or WatchAsync.");
        }

        var (keys, values) = new RecordDeserializer<TKey, TValue>(
            consumer.KeyDeserializer, consumer.ValueDeserializer, consumer.SchemaRegistry, consumer).Blocking;
        Deserializers = (keys, values);
        _topic = topic;
        _options = options;
        _state = state;
        _keys = new(keys, RecordPart.Key);
        _consumer = consumer with
        {
            KeyDeserializer = _keys,
            ValueDeserializer = new GuardedDeserializer<TValue>(values, RecordPart.Value),
            GroupId = null,
            GroupInstanceId = null,
            EnableAutoCommit = false,
            IsolationLevel = IsolationLevel.ReadCommitted,
            AllowAutoCreateTopics = false,

            // So that a poll throws after a truncation, instead of moving on.
            AutoOffsetReset = AutoOffsetReset.None,
        };
        ConsumerTable.Table.Check(_consumer);
        _logger = consumer.Logging.CreateLogger("Barnabas.Client.Tables.KafkaTable");
        _warnings = new(topic, consumer.Time, _logger);
        _surveyor = new(topic, consumer, _logger);
        _running = OwnContext.Run(RunAsync);
    }

    public (IDeserializer<TKey> Keys, IDeserializer<TValue> Values) Deserializers { get; }

    private Surveys Surveys => _state.Surveys;

    private CancellationToken Stopping => _stopping.Token;

    private long SurveyIntervalMs =>
        Math.Min(MaxSurveyIntervalMs, Math.Min(_consumer.MetadataMaxAgeMs, (long)_options.MaxStaleness.TotalMilliseconds / 3));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        KafkaException?[] failures = await Task.WhenAll(GuardAsync(SurveyAsync), GuardAsync(LoadAsync)).ConfigureAwait(false);
        _state.Stop(failures[0] ?? failures[1]);
        await _surveyor.DisposeAsync().ConfigureAwait(false);
        Surveys.Dispose();
    }

    /// <summary>Returns the failure of a loop, after which the other one stops too.</summary>
    private async Task<KafkaException?> GuardAsync(Func<Task> loop)
    {
        try
        {
            await loop().ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException) when (Stopping.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception failure)
        {
            await _stopping.CancelAsync().ConfigureAwait(false);
            KafkaException? shortage = AsMemoryShortage(failure);
            TableLog.Failed(_logger, shortage ?? failure, _topic);
            return shortage ?? failure as KafkaException ?? new KafkaException(ErrorCode.UnknownServerError, failure.Message, failure);
        }
    }

    private async Task SurveyAsync()
    {
        using CancellationTokenRegistration wakeup = Stopping.Register(() => Surveys.Request());
        for (int failures = 0; ;)
        {
            try
            {
                long round = Surveys.BeginRound();
                TopicSurvey described = await _surveyor.DescribeAsync(round, _state.IsHoldingBack, Stopping).ConfigureAwait(false);
                Surveys.OnDescribed(described);
                if (await _surveyor.MeasureAsync(described, Stopping).ConfigureAwait(false) is { } measured)
                {
                    Surveys.OnMeasured(measured);
                }

                failures = 0;
            }
            catch (KafkaException failure) when (IsRetried(failure))
            {
                failures++;
                Surveys.Failure = failure;
                _warnings.OnFailure(failure);
            }

            _warnings.Review(_state.Status, _options);

            // Also after a success, so that requests for surveys cannot flood the brokers.
            await BackOffAsync(failures).ConfigureAwait(false);
            await Surveys.WaitForRequestAsync(failures > 0 ? 0 : SurveyIntervalMs).ConfigureAwait(false);
            Stopping.ThrowIfCancellationRequested();
        }
    }

    private async Task LoadAsync()
    {
        for (long round = 1; ; round = Surveys.Request())
        {
            TopicSurvey survey = await Surveys.DescribedAsync(round, Stopping).ConfigureAwait(false);
            var consumer = new KafkaConsumer<Deserialized<TKey>, Deserialized<TValue>>(_consumer);
            await using (consumer.ConfigureAwait(false))
            {
                string reason = await ReadAsync(consumer, survey).ConfigureAwait(false);
                _state.Abandon(reason);
                TableLog.Reloads(_logger, _topic, reason);
            }
        }
    }

    /// <summary>Reads until the topic has to be read again, and returns the reason.</summary>
    private async Task<string> ReadAsync(KafkaConsumer<Deserialized<TKey>, Deserialized<TValue>> consumer, TopicSurvey first)
    {
        var load = new TableLoad<TKey, TValue>(_topic, first, _options.MaxBytes, _warnings);
        _state.Begin(load);
        Func<PartitionLag[]> positions = () => TopicIdOf(consumer) == first.TopicId || first.TopicId == Guid.Empty ? consumer.Lags() : [];
        for (int assigned = 0, failures = 0; !load.Progress.MayLackTombstones;)
        {
            TopicSurvey survey = Surveys.Described!;
            if (!survey.IsOfSameTopic(first))
            {
                return Recreated;
            }

            if (survey.Partitions > assigned)
            {
                TopicPartition[] all = [.. Enumerable.Range(0, survey.Partitions).Select(partition => new TopicPartition(_topic, partition))];
                consumer.Assign(all);
                consumer.SeekToBeginning(all[assigned..]);
                consumer.Cluster.RequestUpdate();
                assigned = all.Length;
            }

            var records = ConsumerRecords<Deserialized<TKey>, Deserialized<TValue>>.Empty;
            try
            {
                records = await consumer.PollAsync(PollTime, Stopping).ConfigureAwait(false);
                failures = 0;
            }
            catch (NoOffsetException)
            {
                return TopicIdOf(consumer) == first.TopicId ? "a partition has lost the records at the table's position" : Recreated;
            }
            catch (KafkaException failure) when (IsRetried(failure) && (_state.IsReady || !HasStarvedConsumer(failure)))
            {
                // Skipping a damaged batch would hide the changes of unknown keys.
                _state.ReadFailure = (failure as RecordDeserializationException)?.WithRemedy("The table waits for its repair.")
                    ?? AsMemoryShortage(failure)
                    ?? failure;
                _warnings.OnFailure(_state.ReadFailure);
                await BackOffAsync(++failures).ConfigureAwait(false);
            }

            if (_keys.ComparesByValue == false)
            {
                throw new InvalidOperationException(
                    $"Two keys of the type {typeof(TKey)} with the same bytes are not equal, or differ in their hash codes. "
                        + "Use a record, or implement Equals and GetHashCode. Turn an Avro key into such a type with "
                        + "Deserializers.Avro<T>().Map(key => ...).");
            }

            if (_state.Apply(records, positions))
            {
                TableLog.Loaded(_logger, _topic, load.Content.Count);
            }
        }

        return "the table was behind for longer than delete.retention.ms, and may have missed deletions";
    }

    /// <summary>A consumer tries a deserializer again, but does not recover once its own loop has run out of memory.</summary>
    private static bool HasStarvedConsumer(KafkaException failure) =>
        failure is not (DeserializerMemoryException or { IsRetriable: true }) && DeserializerMemoryException.IsIn(failure);

    /// <summary>Returns null for any other failure.</summary>
    private KafkaException? AsMemoryShortage(Exception failure) => DeserializerMemoryException.IsIn(failure)
        ? new KafkaException(
            ErrorCode.UnknownServerError,
            $"The process has run out of memory with {_state.Status.Bytes} bytes in the table. MaxBytes counts serialized bytes, and the "
                + "objects may take several times as much. Give the process more memory, or keep the data in a database.",
            failure)
        : null;

    private Guid? TopicIdOf(KafkaConsumer<Deserialized<TKey>, Deserialized<TValue>> consumer) => consumer.Cluster.View.FindTopic(_topic)?.Id;

    /// <summary>A refusal fails only a table that is starting. Later its content is worth more than an exception.</summary>
    private bool IsRetried(KafkaException failure) => _state.IsReady
        || failure is not (KafkaAuthenticationException or { Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.InvalidTopicException });

    private Task BackOffAsync(int failures) => Task.Delay(
        TimeSpan.FromMilliseconds(ExponentialBackoff.After(failures, _consumer.RetryBackoffMs, _consumer.RetryBackoffMaxMs)),
        _consumer.Time,
        Stopping);
}
