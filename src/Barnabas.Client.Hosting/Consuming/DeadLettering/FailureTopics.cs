using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Redriving;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>
/// The retry, dead-letter and redrive topics of a hosted consumer; none unless it has dead letters. Their names include the group, because other groups must
/// not see a record again that only this one has failed to handle. They begin with the source topic, or else with the group, so that
/// a team can keep the failures of another team's topic within its own prefix. Thread-safe.
/// </summary>
internal sealed partial class FailureTopics
{
    private const int MaxNameLength = 249;
    private const string DeadLetter = DeadLetterNames.DeadLetter, Redrive = DeadLetterNames.Redrive, Retry = ".retry-";

    private readonly string _group;
    private readonly IReadOnlyList<TimeSpan> _delays;
    private readonly HashSet<string> _sources;

    /// <summary>Null unless the service has both a pattern and dead letters.</summary>
    private readonly Regex? _sourcePattern;

    /// <summary>The endings of the topics that failed records come back from, by stage. The redrive topic is stage 0.</summary>
    private readonly string[] _endings;

    /// <summary>The sources whose topics begin with the group, each with the existing topics that begin with the source.</summary>
    private readonly ConcurrentDictionary<string, string[]> _underGroup = [];

    /// <summary>The delays of the retry topics that do not keep their records for the configured one.</summary>
    private readonly ConcurrentDictionary<string, TimeSpan> _shortened = [];

    /// <summary>The sources that did not exist at the service's start, each with its topics that are not created yet.</summary>
    private readonly ConcurrentDictionary<string, string[]> _postponed = [];

    private int _version;

    /// <exception cref="ClientConfigurationException">The group and a topic do not form a valid topic name.</exception>
    public FailureTopics(ConsumerServiceOptions service, string group)
    {
        _group = group;
        Retention = service.DeadLetterRetention;
        _delays = [.. service.RetryTopicDelays];
        _sources = service.DeadLetters ? [.. service.Topics] : [];
        _sourcePattern = service.DeadLetters ? service.Pattern : null;
        _endings = service.DeadLetters ? [Redrive, .. Enumerable.Range(1, _delays.Count).Select(static stage => $"{Retry}{stage}")] : [];
        Pattern = _sourcePattern is null ? service.Pattern : AnyName();
        if ((_sourcePattern is null ? All : Of("topic")).FirstOrDefault(static name => name.Length > MaxNameLength || !name.All(IsAllowed)) is { } invalid)
        {
            throw new ClientConfigurationException(
                $"DeadLetters needs the topic '{invalid}', which is not a valid name. "
                + $"Choose a group.id that consists of ASCII letters, digits, '.', '_' and '-', and keeps the name within {MaxNameLength} characters, "
                + "or set DeadLetters = false.");
        }
    }

    /// <inheritdoc cref="ConsumerServiceOptions.DeadLetterRetention"/>
    public TimeSpan? Retention { get; }

    /// <summary>The topics that the service reads in addition to the application's. Empty for a pattern, like <see cref="All"/>.</summary>
    public IEnumerable<string> Read => _sources
        .SelectMany(source => Of(source).Concat(_underGroup.GetValueOrDefault(source, [])).Except(_postponed.GetValueOrDefault(source, [])))
        .Where(IsRead);

    /// <summary>Changes when postponed topics have joined <see cref="Read"/>.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>The sources whose topics wait for them to exist.</summary>
    public ICollection<string> Postponed => _postponed.Keys;

    /// <summary>What <see cref="Read"/> may come to have.</summary>
    public IEnumerable<string> Readable => _sources.SelectMany(source => Of(source, false).Concat(Of(source, true))).Where(IsRead);

    /// <summary>The existing retry topics without a delay of their own, which a hosted consumer reads too. Owned by its poll loop.</summary>
    public string[] Retired { get; set; } = [];

    public IEnumerable<string> All => _sources.SelectMany(Of);

    public IEnumerable<string> Sources => _sources;

    /// <summary>The pattern to subscribe with, which <see cref="IsSubscribed"/> narrows.</summary>
    public Regex? Pattern { get; }

    /// <summary>Whether failed records come back from this topic.</summary>
    public bool IsRead(string topic) => StageOf(topic) is not null;

    /// <summary>Whether this is a retry topic of the group whose delay has been removed.</summary>
    public bool IsRetired(string topic) => StageOf(topic)?.Stage > _delays.Count;

    public bool IsSubscribed(string topic) => _sourcePattern is null || IsSource(topic) || IsRead(topic);

    /// <summary>The topics for the failures of one of the application's topics.</summary>
    public string[] Of(string source) => Of(source, _underGroup.ContainsKey(source));

    public string[] Of(string source, bool isUnderGroup) => [.. _endings.Append(DeadLetter).Select(ending => StemOf(source, isUnderGroup) + ending)];

    /// <summary>Makes a source's topics begin with the group. Records that wait in its other topics are still read.</summary>
    public void PlaceUnderGroup(string source, IEnumerable<string> existing) => _underGroup[source] = [.. Of(source, false).Intersect(existing)];

    /// <summary>Leaves a source's missing topics out of <see cref="Read"/>, until <see cref="OnCreated"/>.</summary>
    public void Postpone(string source, IEnumerable<string> existing) => _postponed[source] = [.. Of(source).Except(existing)];

    public void OnCreated(string source)
    {
        if (_postponed.TryRemove(source, out _))
        {
            Interlocked.Increment(ref _version);
        }
    }

    public string DeadLetterTopicOf(string original) => StemOf(original) + DeadLetter;

    public string RedriveTopicOf(string original) => StemOf(original) + Redrive;

    /// <summary>The retry topic for a record that has failed in this topic; null after the last one.</summary>
    public string? RetryTopicAfter(string topic)
    {
        var (original, stage) = StageOf(topic) ?? (topic, 0);
        return stage < _delays.Count ? StemOf(original) + _endings[stage + 1] : null;
    }

    /// <summary>Zero outside the retry topics. A retired one has the last delay that is left.</summary>
    public TimeSpan DelayOf(string topic)
    {
        int stage = Math.Min(StageOf(topic)?.Stage ?? 0, _delays.Count);
        return stage == 0 ? TimeSpan.Zero : _shortened.GetValueOrDefault(topic, _delays[stage - 1]);
    }

    public void ShortenDelay(string topic, TimeSpan delay) => _shortened[topic] = delay;

    /// <summary>Null outside the retry topics. A record waits no longer than its topic's delay from now, even if another member's clock is ahead.</summary>
    public RetryDelay? DelayOf(ConsumerRecord<byte[]?, byte[]?> record, TimeProvider time)
    {
        if (StageOf(record.Topic) is not { } from || from.Stage == 0
            || FailureHeaders.TimeOf(record.Headers, FailureHeaders.FailedAt) is not { } failed)
        {
            return null;
        }

        DateTimeOffset now = time.GetUtcNow();
        DateTimeOffset due = (failed < now ? failed : now) + DelayOf(record.Topic);
        return new RetryDelay(due, time.GetTimestamp(), due - now);
    }

    /// <summary>
    /// The failed attempts in earlier topics. Headers in the application's topics do not count, because a handler may have copied them there.
    /// </summary>
    public int EarlierAttempts(ConsumerRecord<byte[]?, byte[]?> record) =>
        IsRead(record.Topic) ? (int)Math.Clamp(FailureHeaders.NumberOf(record.Headers, FailureHeaders.Attempts) ?? 0, 0, int.MaxValue / 2) : 0;

    /// <summary>
    /// The record as it was in the application's topic: deserializers may depend on the topic, and handlers recognize duplicates by the offset. A record that
    /// was written without the headers has partition and offset -1.
    /// </summary>
    public ConsumerRecord<byte[]?, byte[]?> Original(ConsumerRecord<byte[]?, byte[]?> record)
    {
        if (StageOf(record.Topic) is not { } from)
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
            Codec = record.Codec,
        };
    }

    private static int? StageIn(ReadOnlySpan<char> ending)
    {
        if (ending is DeadLetterNames.Redrive)
        {
            return 0;
        }

        bool isNumbered = ending.StartsWith(Retry, StringComparison.Ordinal) && ending[Retry.Length..] is [not '0', ..];
        return isNumbered && int.TryParse(ending[Retry.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out int stage) ? stage : null;
    }

    private static bool IsAllowed(char character) => char.IsAsciiLetterOrDigit(character) || character is '.' or '_' or '-';

    [GeneratedRegex(".")]
    private static partial Regex AnyName();

    [GeneratedRegex(@"\..+\.(dead-letter|redrive|retry-[0-9]+)$")]
    private static partial Regex FailureTopicName();

    /// <summary>A pattern leaves out the failure topics of all groups, or two services would pass a bad record back and forth.</summary>
    private bool IsSource(string topic) =>
        _sourcePattern is null ? _sources.Contains(topic) : _sourcePattern.IsMatch(topic) && !FailureTopicName().IsMatch(topic);

    private (string Original, int Stage)? StageOf(string topic)
    {
        int dot = topic.LastIndexOf('.');
        return _endings.Length > 0 && dot > 0 && StageIn(topic.AsSpan(dot)) is { } stage && SourceOf(topic[..dot]) is { } source
            ? (source, stage)
            : null;
    }

    private string? SourceOf(string stem)
    {
        string start = StemOf("", isUnderGroup: true), end = StemOf("", isUnderGroup: false);
        if (stem.StartsWith(start, StringComparison.Ordinal) && IsSource(stem[start.Length..]))
        {
            return stem[start.Length..];
        }

        return stem.EndsWith(end, StringComparison.Ordinal) && IsSource(stem[..^end.Length]) ? stem[..^end.Length] : null;
    }

    private string StemOf(string source) => StemOf(source, _underGroup.ContainsKey(source));

    private string StemOf(string source, bool isUnderGroup) => DeadLetterNames.StemOf(source, _group, isUnderGroup);
}
