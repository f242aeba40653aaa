using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// The retry, dead-letter and redrive topics of a hosted consumer; none unless it has dead letters. Their names include the group, because other groups must
/// not see a record again that only this one has failed to handle. Immutable.
/// </summary>
internal sealed class FailureTopics
{
    private const int MaxNameLength = 249;

    private readonly string _group;
    private readonly IReadOnlyList<TimeSpan> _delays;

    /// <summary>The topics that failed records come back from. A redrive topic is stage 0, like the original topic.</summary>
    private readonly Dictionary<string, (string Original, int Stage)> _stages = new(StringComparer.Ordinal);

    /// <exception cref="ClientConfigurationException">The group and a topic do not form a valid topic name.</exception>
    public FailureTopics(ConsumerServiceOptions service, string group)
    {
        _group = group;
        _delays = [.. service.RetryTopicDelays];
        string[] originals = service.DeadLetters ? [.. service.Topics.Distinct()] : [];
        foreach (string topic in originals)
        {
            _stages[RedriveTopicOf(topic)] = (topic, 0);
            for (int stage = 1; stage <= _delays.Count; stage++)
            {
                _stages[RetryTopicOf(topic, stage)] = (topic, stage);
            }
        }

        All = [.. _stages.Keys, .. originals.Select(DeadLetterTopicOf)];
        if (All.FirstOrDefault(static name => name.Length > MaxNameLength || !name.All(IsAllowed)) is { } invalid)
        {
            throw new ClientConfigurationException(
                $"DeadLetters needs the topic '{invalid}', which is not a valid name. "
                + $"Choose a group.id that consists of ASCII letters, digits, '.', '_' and '-', and keeps the name within {MaxNameLength} characters.");
        }
    }

    /// <summary>The topics that the service reads in addition to the application's.</summary>
    public IReadOnlyCollection<string> Read => _stages.Keys;

    public IReadOnlyList<string> All { get; }

    /// <summary>The application's topic that one of <see cref="All"/> belongs to.</summary>
    public string SourceOf(string topic) => _stages.TryGetValue(topic, out var from) ? from.Original : topic[..^DeadLetterTopicOf("").Length];

    public string DeadLetterTopicOf(string original) => $"{original}.{_group}.dead-letter";

    public string RedriveTopicOf(string original) => $"{original}.{_group}.redrive";

    /// <summary>The retry topic for a record that has failed in this topic; null after the last one.</summary>
    public string? RetryTopicAfter(string topic)
    {
        var (original, stage) = _stages.GetValueOrDefault(topic, (topic, 0));
        return stage < _delays.Count ? RetryTopicOf(original, stage + 1) : null;
    }

    /// <summary>When a record may be handled. It waits no longer than its topic's delay from now, even if another member's clock is ahead.</summary>
    public DateTimeOffset DueTime(ConsumerRecord<byte[]?, byte[]?> record, DateTimeOffset now)
    {
        if (!_stages.TryGetValue(record.Topic, out var from) || from.Stage == 0
            || FailureHeaders.TimeOf(record.Headers, FailureHeaders.FailedAt) is not { } failed)
        {
            return DateTimeOffset.MinValue;
        }

        return (failed < now ? failed : now) + _delays[from.Stage - 1];
    }

    /// <summary>
    /// The failed attempts in earlier topics. Headers in the application's topics do not count, because a handler may have copied them there.
    /// </summary>
    public int EarlierAttempts(ConsumerRecord<byte[]?, byte[]?> record) =>
        _stages.ContainsKey(record.Topic) ? (int)Math.Clamp(FailureHeaders.NumberOf(record.Headers, FailureHeaders.Attempts) ?? 0, 0, int.MaxValue / 2) : 0;

    /// <summary>
    /// The record as it was in the application's topic: deserializers may depend on the topic, and handlers recognize duplicates by the offset. A record that
    /// was written without the headers has partition and offset -1.
    /// </summary>
    public ConsumerRecord<byte[]?, byte[]?> Original(ConsumerRecord<byte[]?, byte[]?> record)
    {
        if (!_stages.TryGetValue(record.Topic, out var from))
        {
            return record;
        }

        return new()
        {
            TopicPartition = new(from.Original, (int)(FailureHeaders.NumberOf(record.Headers, FailureHeaders.OriginalPartition) ?? -1)),
            Offset = FailureHeaders.NumberOf(record.Headers, FailureHeaders.OriginalOffset) ?? -1,
            Timestamp = FailureHeaders.NumberOf(record.Headers, FailureHeaders.OriginalTimestamp) ?? record.Timestamp,
            TimestampType = record.TimestampType,
            LeaderEpoch = null,
            SerializedKeySize = record.SerializedKeySize,
            SerializedValueSize = record.SerializedValueSize,
            Key = record.Key,
            Value = record.Value,
            Headers = record.Headers,
            DeliveryCount = record.DeliveryCount,
        };
    }

    private static bool IsAllowed(char character) => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-';

    private string RetryTopicOf(string original, int stage) => $"{original}.{_group}.retry-{stage}";
}
