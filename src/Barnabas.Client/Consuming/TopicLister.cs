using System.Collections.Immutable;
using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consuming;

/// <summary>Looks topics up without adding them to the client's metadata, which only has the topics being read. Thread-safe.</summary>
internal sealed class TopicLister(ClusterClient cluster, ConsumerOptions options, Backoff backoff)
{
    /// <summary>First version in which a client can forbid the creation of missing topics.</summary>
    private const short FirstWithoutCreation = 4;

    /// <summary>The number of responses after which a topic that brokers do not know counts as missing.</summary>
    private const int MaxUnknownResponses = 3;

    /// <summary>All topics that this client is authorized to see, by name. Tries again while a topic has a retriable error.</summary>
    /// <exception cref="KafkaException">The cluster responded with an error.</exception>
    public Task<ImmutableDictionary<string, TopicView>> ListAsync(CancellationToken cancellation) => UntilAnsweredAsync(TryListAsync, cancellation);

    /// <summary>Finds one topic. A missing topic is created only if <c>allow.auto.create.topics</c> is set.</summary>
    /// <exception cref="KafkaException">The topic does not exist, or this client is not authorized to see it.</exception>
    public async Task<TopicView> FindAsync(string name, CancellationToken cancellation)
    {
        int unknown = 0;
        TopicView found = await UntilAnsweredAsync(
            async bound =>
            {
                var topics = await AskAsync([new() { Name = name }], options.AllowAutoCreateTopics, bound).ConfigureAwait(false);
                return topics.GetValueOrDefault(name) switch
                {
                    { Error.IsRetriable: false } topic => topic,
                    // Not every broker knows a topic that was created a moment ago.
                    { Error: ErrorCode.UnknownTopicOrPartition } topic when !options.AllowAutoCreateTopics && ++unknown == MaxUnknownResponses => topic,
                    _ => null,
                };
            },
            cancellation).ConfigureAwait(false);
        return found.Error == ErrorCode.None ? found : throw new KafkaException(found.Error, $"{name}: {found.Error.Facts.Message}");
    }

    private async Task<T> UntilAnsweredAsync<T>(Func<CancellationToken, Task<T?>> ask, CancellationToken cancellation)
        where T : class
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (await ask(cancellation).ConfigureAwait(false) is { } answer)
                {
                    return answer;
                }
            }
            catch (KafkaException e) when (e.IsRetriable)
            {
                // Another broker may respond.
            }

            await Task.Delay(TimeSpan.FromMilliseconds(backoff.After(attempt)), options.Time, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<ImmutableDictionary<string, TopicView>> AskAsync(List<MetadataRequest.MetadataRequestTopic>? wanted, bool mayCreate, CancellationToken cancellation)
    {
        await cluster.RequireBrokersAsync(cancellation).ConfigureAwait(false);
        using var answer = await cluster.AskAnyAsync(
            ApiKey.Metadata, version => new MetadataRequest { Topics = wanted, AllowAutoTopicCreation = mayCreate || version < FirstWithoutCreation }, cancellation).ConfigureAwait(false);
        if (answer.Response.ErrorCode != ErrorCode.None)
        {
            throw new KafkaException(answer.Response.ErrorCode);
        }

        var tracker = new MetadataTracker(options.MetadataMaxAgeMs, backoff, allowAutoCreation: false);
        tracker.OnResponse(answer.Response, options.Time.MonotonicMs);
        return tracker.View.Topics;
    }

    private async Task<ImmutableDictionary<string, TopicView>?> TryListAsync(CancellationToken cancellation)
    {
        var all = await AskAsync(null, mayCreate: false, cancellation).ConfigureAwait(false);
        // These topics were deleted while the brokers listed them.
        var topics = all.RemoveRange(all.Values.Where(static topic => topic.Error == ErrorCode.UnknownTopicOrPartition).Select(static topic => topic.Name));
        foreach (TopicView topic in topics.Values)
        {
            if (topic.Error != ErrorCode.None)
            {
                return topic.Error.IsRetriable ? null : throw new KafkaException(topic.Error, $"{topic.Name}: {topic.Error.Facts.Message}");
            }
        }

        return topics;
    }
}
