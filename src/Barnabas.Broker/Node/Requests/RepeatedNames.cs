using System.Globalization;
using System.Runtime.InteropServices;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Keeps a request from multiplying stored state. Apache Kafka answers these requests once for each mention of a name.
/// So do we, up to <see cref="MaxMentions"/>; further mentions are removed before a handler sees them. Other requests
/// have results of a fixed size, or one result for each name, which a test checks for every API. Stateless.
/// </summary>
internal static class RepeatedNames
{
    public const int MaxMentions = 4;

    public static void Limit(IRequest request) => Limit(request, new Mentions([], scope: 0));

    private static void Limit(IRequest request, Mentions mentions)
    {
        switch (request)
        {
            case DescribeGroupsRequest describe:
                mentions.Limit(describe.Groups);
                break;
            case ConsumerGroupDescribeRequest describe:
                mentions.Limit(describe.GroupIds);
                break;
            case ShareGroupDescribeRequest describe:
                mentions.Limit(describe.GroupIds);
                break;
            case DescribeTransactionsRequest describe:
                mentions.Limit(describe.TransactionalIds);
                break;
            case DeleteShareGroupOffsetsRequest delete:
                mentions.Limit(delete.Topics, static topic => topic.TopicName);
                break;
            case DescribeProducersRequest describe:
                describe.Topics.ForEach(topic => mentions.Of(topic.Name).Limit(topic.PartitionIndexes));
                break;
            case ListPartitionReassignmentsRequest list:
                list.Topics?.ForEach(topic => mentions.Of(topic.Name).Limit(topic.PartitionIndexes));
                break;
            case ReadShareGroupStateRequest read:
                read.Topics.ForEach(topic => mentions.Of($"{topic.TopicId}").Limit(topic.Partitions, static one => one.Partition));
                break;
            case ListOffsetsRequest list:
                // Only version 0 can ask for the offsets of many segments.
                list.Topics.ForEach(topic => mentions.Of(topic.Name)
                    .Limit(topic.Partitions, static one => one.MaxNumOffsets > 1 ? one.PartitionIndex : null));
                break;
            case OffsetFetchRequest fetch:
                fetch.Topics?.ForEach(topic => mentions.Of(topic.Name).Limit(topic.PartitionIndexes));
                mentions.Limit(fetch.Groups, static group => group.Topics is null ? group.GroupId : null);
                foreach (var group in fetch.Groups.Where(static group => group.Topics is not null))
                {
                    var ofGroup = mentions.Of(group.GroupId);
                    group.Topics!.ForEach(topic => ofGroup.Of($"{topic.Name}{topic.TopicId}").Limit(topic.PartitionIndexes));
                }

                break;
            case DescribeShareGroupOffsetsRequest describe:
                mentions.Limit(describe.Groups, static group => group.Topics is null ? group.GroupId : null);
                foreach (var group in describe.Groups)
                {
                    var ofGroup = mentions.Of(group.GroupId);
                    group.Topics?.ForEach(topic => ofGroup.Of(topic.TopicName).Limit(topic.Partitions));
                }

                break;
            case DescribeConfigsRequest { Resources.Count: > MaxMentions } describe:
                MergeSurplusKeys(describe.Resources);
                mentions.Limit(describe.Resources, NameOf);
                break;
        }
    }

    /// <summary>The mentions of a resource may ask for different keys, so the last one that stays asks for the rest too.</summary>
    private static void MergeSurplusKeys(List<DescribeConfigsRequest.DescribeConfigsResource> resources)
    {
        foreach (var same in resources.GroupBy(NameOf).Where(static same => same.Count() > MaxMentions))
        {
            var rest = same.Skip(MaxMentions - 1).ToList();
            bool wantsAll = rest.Exists(static one => one.ConfigurationKeys is null or []);
            rest[0].ConfigurationKeys = wantsAll ? null : [.. rest.SelectMany(static one => one.ConfigurationKeys!)];
        }
    }

    /// <summary>A broker's id has many spellings, such as 1, 01 and +1.</summary>
    private static string NameOf(DescribeConfigsRequest.DescribeConfigsResource resource)
    {
        bool isBroker = (ConfigResourceType)resource.ResourceType is ConfigResourceType.Broker or ConfigResourceType.BrokerLogger;
        return isBroker && int.TryParse(resource.ResourceName, CultureInfo.InvariantCulture, out int id)
            ? $"{resource.ResourceType}:{id}"
            : $"{resource.ResourceType}:{resource.ResourceName}";
    }

    /// <summary>Counts the names within a request, a group or a topic, however many entries they are spread over.</summary>
    /// <param name="table">Shared by all scopes of a request. Holds each name's count, and each inner scope's number.</param>
    /// <param name="scope">0 for the whole request.</param>
    private readonly struct Mentions(Dictionary<(int Scope, object Name, bool IsScope), int> table, int scope)
    {
        public Mentions Of(string name)
        {
            table.TryAdd((scope, name, true), table.Count + 1);
            return new Mentions(table, table[(scope, name, true)]);
        }

        public void Limit<T>(List<T> names) => Limit(names, static name => name);

        /// <summary>Entries for which <paramref name="nameOf"/> returns null are not counted.</summary>
        public void Limit<T>(List<T> entries, Func<T, object?> nameOf)
        {
            Mentions mentions = this;
            entries.RemoveAll(entry => nameOf(entry) is { } name && mentions.Count(name) > MaxMentions);
        }

        private int Count(object name) => ++CollectionsMarshal.GetValueRefOrAddDefault(table, (scope, name, false), out _);
    }
}
