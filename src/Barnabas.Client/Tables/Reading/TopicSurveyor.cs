using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tables.Reading;

/// <summary>Sends the requests of a <see cref="TopicSurvey"/>. For one caller at a time.</summary>
internal sealed class TopicSurveyor(string topic, ClientOptions options, ILogger logger) : IAsyncDisposable
{
    /// <summary>Ten years. Operators spell "forever" as any large number, and <c>delete.retention.ms</c> has no other way.</summary>
    private const long ForeverMs = 3650 * TimeSpan.MillisecondsPerDay;

    private readonly AdminClient _admin = new(options.Connect(new AdminOptions()) with
    {
        DefaultApiTimeoutMs = options.RequestTimeoutMs,
        RetryBackoffMs = options.RetryBackoffMs,
        RetryBackoffMaxMs = options.RetryBackoffMaxMs,
        ConnectionsMaxIdleMs = options.ConnectionsMaxIdleMs,
        EnableMetricsPush = false,
    });

    /// <summary>The last survey that has asked for the topic's settings.</summary>
    private TopicSurvey? _configured;
    private Guid? _restoredTopic;

    /// <summary>Returns a survey without offsets.</summary>
    /// <param name="round">The survey's number.</param>
    /// <param name="needsSettings">Whether to ask for the topic's settings even if the known ones are recent.</param>
    /// <param name="cancellation">Cancels the requests.</param>
    /// <exception cref="KafkaException">The brokers do not respond, or the topic is missing or is being restored.</exception>
    public async Task<TopicSurvey> DescribeAsync(long round, bool needsSettings, CancellationToken cancellation)
    {
        TopicSurvey survey = await IdentifyAsync(round, cancellation).ConfigureAwait(false);
        bool isKnown = _configured?.IsOfSameTopic(survey) == true;
        if (!isKnown || needsSettings || survey.Began.Since(_configured!.Began).TotalMilliseconds >= options.MetadataMaxAgeMs)
        {
            _configured = await ConfigureAsync(survey, warns: !isKnown, cancellation).ConfigureAwait(false);
        }

        return survey with
        {
            TombstoneRetention = _configured.TombstoneRetention,
            IsCompacted = _configured.IsCompacted,
            KeepsTombstones = _configured.KeepsTombstones,
            IsRestored = _restoredTopic == survey.TopicId,
        };
    }

    /// <summary>Adds the offsets to a survey; null if the topic has been replaced meanwhile, so that they may be another's.</summary>
    /// <exception cref="KafkaException">A leader does not respond.</exception>
    public async Task<TopicSurvey?> MeasureAsync(TopicSurvey survey, CancellationToken cancellation)
    {
        ImmutableArray<long> starts = await OffsetsAsync(survey, OffsetSpec.Earliest, cancellation).ConfigureAwait(false);
        ImmutableArray<long> ends = await OffsetsAsync(survey, OffsetSpec.Latest, cancellation).ConfigureAwait(false);
        TopicSurvey after = await IdentifyAsync(survey.Round, cancellation).ConfigureAwait(false);
        return after.IsOfSameTopic(survey) ? survey with { Starts = starts, Ends = ends } : null;
    }

    public ValueTask DisposeAsync() => _admin.DisposeAsync();

    private static bool? HasPolicy(ConfigDescription settings, string policy) =>
        settings.Find("cleanup.policy")?.Value?.Contains(policy, StringComparison.Ordinal);

    private static long? NumberOf(ConfigDescription settings, string key) =>
        long.TryParse(settings.Find(key)?.Value, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static bool KeepsTombstones(ConfigDescription settings)
    {
        bool surviveCompaction = HasPolicy(settings, "compact") == false || NumberOf(settings, "delete.retention.ms") >= ForeverMs;
        bool isUnlimited = NumberOf(settings, "retention.ms") is < 0 or >= ForeverMs && NumberOf(settings, "retention.bytes") < 0;
        return surviveCompaction && (isUnlimited || HasPolicy(settings, "delete") == false);
    }

    private async Task<TopicSurvey> IdentifyAsync(long round, CancellationToken cancellation)
    {
        var began = Moment.Of(options.Time);
        var found = (await _admin.DescribeTopicsAsync([topic], cancellation: cancellation).ConfigureAwait(false))[topic];
        return found.Error?.Code == ErrorCode.UnknownTopicOrPartition
            ? throw found.Error.Told($"The topic {topic} does not exist.")
            : new TopicSurvey(round, began, _admin.Cluster.View.ClusterId, found.Value.Id, found.Value.Partitions.Length);
    }

    private async Task<TopicSurvey> ConfigureAsync(TopicSurvey survey, bool warns, CancellationToken cancellation)
    {
        var resource = ConfigResource.Topic(topic);
        var found = (await _admin.DescribeConfigsAsync([resource], cancellation: cancellation).ConfigureAwait(false))[resource];
        if (found.Error is { IsRetriable: false } refusal)
        {
            if (warns)
            {
                TableLog.SettingsUnknown(logger, topic, refusal.Code);
            }

            return survey;
        }

        ConfigDescription settings = found.Value;
        if (MirrorSetting.Parse(settings.Find(MirrorSetting.Key)?.Value) is { SourceCluster: MirrorSetting.Backup, IsOriginal: false })
        {
            _restoredTopic = survey.TopicId;
            throw new KafkaException(ErrorCode.PolicyViolation, $"barnabas restore has not finished filling {topic}.");
        }

        if (NumberOf(settings, "delete.retention.ms") is { } ms)
        {
            // Kafka allows values that a TimeSpan cannot hold.
            survey = survey with { TombstoneRetention = TimeSpan.FromMilliseconds(Math.Min(ms, 1L << 48)) };
        }

        survey = survey with { IsCompacted = HasPolicy(settings, "compact"), KeepsTombstones = KeepsTombstones(settings) };
        if (warns && survey.IsCompacted == false)
        {
            TableLog.NotCompacted(logger, topic);
        }
        else if (warns && survey.TombstoneRetention < ReadProgress.MinTombstoneRetention)
        {
            TableLog.ShortRetention(logger, topic, (long)survey.TombstoneRetention.TotalMilliseconds);
        }

        return survey;
    }

    private async Task<ImmutableArray<long>> OffsetsAsync(TopicSurvey survey, OffsetSpec place, CancellationToken cancellation)
    {
        TopicPartition[] partitions = [.. Enumerable.Range(0, survey.Partitions).Select(partition => new TopicPartition(topic, partition))];
        var asked = partitions.ToDictionary(static partition => partition, _ => place);
        var found = await _admin.ListOffsetsAsync(asked, cancellation: cancellation).ConfigureAwait(false);
        return [.. partitions.Select(partition => found[partition].Error is { } error
            ? throw error.Told($"The offsets of {partition} are unknown: {error.Message}")
            : found[partition].Value.Offset)];
    }
}
