using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Consuming.DeadLettering;

/// <summary>Keeps a change of <see cref="ConsumerServiceOptions.RetryTopicDelays"/> from losing the records in existing retry topics.</summary>
internal sealed class RetryTopicCheck(IAdminClient admin, FailureTopics topics, ILogger logger)
{
    /// <summary>Makes the service read the retry topics whose delay was removed. One that it may not read would stop all reading.</summary>
    /// <exception cref="KafkaException">Calling again may succeed.</exception>
    public async Task FindRetiredAsync(IEnumerable<string> existing, CancellationToken cancellation)
    {
        string[] names = [.. existing.Where(topics.IsRetired)];
        if (names.Length == 0 || topics.Pattern is not null)
        {
            return;
        }

        List<string> readable = [];
        var found = await admin.DescribeTopicsAsync(names, new() { IncludeAuthorizedOperations = true }, cancellation).ConfigureAwait(false);
        foreach (var (name, topic) in found)
        {
            if (topic.Error is { IsRetriable: true } transient)
            {
                throw transient.Told($"The retry topic {name} cannot be described: {transient.Message}");
            }

            if (topic.IsSuccess && topic.Value.AuthorizedOperations?.Contains(AclOperation.Read) != false)
            {
                ConsumerServiceLog.ReadsRetiredTopic(logger, name);
                readable.Add(name);
            }
            else
            {
                ConsumerServiceLog.RetiredTopicForbidden(logger, name);
            }
        }

        topics.Retired = [.. readable];
    }

    /// <summary>
    /// Raises a retention that would end before its topic's delay. If a rule or an ACL forbids that, the delay gives way.
    /// A topic whose settings cannot be read is left alone.
    /// </summary>
    public async Task OutlastDelaysAsync(IEnumerable<string> names, CancellationToken cancellation)
    {
        ConfigResource[] delayed = [.. names.Where(name => topics.DelayOf(name) > TimeSpan.Zero).Select(ConfigResource.Topic)];
        if (delayed.Length == 0)
        {
            return;
        }

        foreach (var (topic, config) in await admin.DescribeConfigsAsync(delayed, cancellation: cancellation).ConfigureAwait(false))
        {
            TimeSpan delay = topics.DelayOf(topic.Name);
            if (config.IsSuccess
                && long.TryParse(config.Value.Find(DeadLetterRetention.TimeKey)?.Value, CultureInfo.InvariantCulture, out long retentionMs)
                && retentionMs >= 0 && retentionMs <= delay.TotalMilliseconds)
            {
                await RaiseAsync(topic, TimeSpan.FromMilliseconds(retentionMs), delay, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task RaiseAsync(ConfigResource topic, TimeSpan retention, TimeSpan delay, CancellationToken cancellation)
    {
        string wanted = DeadLetterRetention.LeastMsFor(delay).ToString(CultureInfo.InvariantCulture);
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [topic] = [ConfigAlteration.Set(DeadLetterRetention.TimeKey, wanted)],
        };
        switch ((await admin.IncrementalAlterConfigsAsync(change, cancellation: cancellation).ConfigureAwait(false))[topic].Error)
        {
            case null:
                ConsumerServiceLog.RetentionRaised(logger, topic.Name, wanted, delay);
                break;
            case { IsRetriable: true } transient:
                throw transient.Told($"The retention of {topic.Name} cannot be raised: {transient.Message}");
            case var refusal:
                topics.ShortenDelay(topic.Name, retention / 2);
                ConsumerServiceLog.DelayShortened(logger, topic.Name, retention, retention / 2, delay, refusal.Message);
                break;
        }
    }
}
