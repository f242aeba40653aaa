using System.Net;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Client.Redriving;
using Barnabas.Operations.Lag;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Groups;

/// <summary>The API calls of the group pages. Stateless.</summary>
internal static class GroupApi
{
    public static async Task<object> ListAsync(ApiCall call)
    {
        var survey = await call.SurveyAsync();
        return new Fields { ["gaps"] = survey.Gaps, ["groups"] = await call.Session.Ages.AddToAsync(survey.Groups.All, survey) };
    }

    public static async Task<object> DescribeAsync(ApiCall call, TimeProvider time)
    {
        string name = call["group"];
        var group = await FindAsync(call, name);
        if (group.State == GroupState.Dead)
        {
            throw new Refusal($"There is no group {name}.", HttpStatusCode.NotFound);
        }

        if (group.Type == GroupType.Share)
        {
            return await QueueApi.DescribeAsync(call, group, time);
        }

        var commits = (await call.Admin.ListConsumerGroupOffsetsAsync(name, null, null, call.Aborted)).EnsureSuccess();
        var committed = commits.ToDictionary(static pair => pair.Key, static pair => pair.Value?.Offset);
        var skips = commits.SelectMany(static pair => CommitNote.Parse(pair.Value?.Metadata ?? "").Skips.Values);
        var read = committed.Keys.Union(group.Members.SelectMany(static member => member.Assignment)).ToHashSet();
        var partitions = await PartitionsAsync(call, read, wholeTopics: !group.IsSimple);

        // Not from the survey: end offsets that are older than the commits would hide lag.
        await call.Session.Brokers.FindBoundsAsync(partitions);
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var positions = await new LogBoundsLookup(call.Admin, LogBoundsLookup.ShortTimeout, call.Aborted)
            .PositionsAsync(group, committed, await call.Session.Brokers.LogsAsync(partitions), nowMs);
        bool hasStopped = group is { State: GroupState.Empty, IsSimple: false };
        var places = partitions.Select(partition => GroupPlace.Of(name, partition.Id, partition.Leader, positions[partition.Id], hasStopped));
        LagAges ages = await call.Session.Ages.Watch.LookAsync(name == MirrorProgress.Group ? [] : [.. places.OfType<GroupPlace>()], call.Aborted);
        var serviceDeadLetters = await DeadLetterCounts.OfServiceAsync(call, await call.SurveyAsync(), name, read.Select(static id => id.Topic));
        var silent = new SilentMembers(group.Members);
        return new Fields
        {
            ["time"] = nowMs,
            ["redriveOf"] = DeadLetterNames.TopicOfGroup(name),
            ["serviceDeadLetters"] = serviceDeadLetters,
            ["ageGap"] = ages.Gap,
            ["reason"] = GroupPosition.NamesOf(GroupPosition.ReasonsOf(positions.Values)),

            // Clients write these counts, so a sum of longs could overflow.
            ["skipped"] = skips.Sum(static skip => (decimal)skip.Count),
            ["state"] = group.State,
            ["type"] = group.Type,
            ["assignor"] = group.Assignor,
            ["coordinator"] = group.Coordinator.Id,
            ["may"] = ActionsOn(group),
            ["members"] = MembersOf(group),
            ["offsets"] =
                from partition in partitions
                let position = positions[partition.Id]
                let oldest = ages.Find(name, partition.Id)
                let silentOwner = silent.OwnerOf(partition.Id)
                select new Fields
                {
                    ["topic"] = partition.Topic,
                    ["partition"] = partition.Index,
                    ["committed"] = position.Committed,
                    ["start"] = position.Log.Start,
                    ["stable"] = position.Log.Stable,
                    ["end"] = position.Log.End,
                    ["lag"] = position.Lag,
                    ["ageMs"] = oldest?.AgeMs,
                    ["mayBeOlder"] = oldest is { IsLowerBound: true },
                    ["stuckAt"] = oldest is { IsStuck: true } && silentOwner is null ? oldest.Offset : (long?)null,
                    ["silence"] = silentOwner is null ? null : SilentMembers.Explain(silentOwner),
                    ["deletedUnread"] = position.DeletedUnread,
                    ["owner"] = position.Owner,
                    ["reason"] = position.Explanation,
                },
        };
    }

    public static async Task DeleteAsync(ApiCall call)
    {
        RequireConfirmedRemoval(call);
        (await call.Admin.DeleteConsumerGroupsAsync([call["group"]], null, call.Aborted)).EnsureSuccess();
    }

    /// <summary>Deletes the group's offsets for one topic.</summary>
    public static async Task DeleteOffsetsAsync(ApiCall call)
    {
        RequireConfirmedRemoval(call);
        var (group, topic) = (call["group"], call["topic"]);
        TopicPartition[] partitions = [.. (await CommittedAsync(call)).Keys.Where(partition => partition.Topic == topic)];
        if (partitions is [])
        {
            throw new Refusal($"Group {group} has no offsets for topic {topic}.", HttpStatusCode.NotFound);
        }

        var outcomes = await call.Admin.DeleteConsumerGroupOffsetsAsync(group, partitions, null, call.Aborted);
        if (outcomes.Failures.Any(static failure => failure.Value.Code == ErrorCode.GroupSubscribedToTopic))
        {
            throw new Refusal($"The group still subscribes to {topic}. Stop those consumers, then delete the offsets.", HttpStatusCode.Conflict);
        }

        outcomes.EnsureSuccess();
    }

    public static async Task<Dictionary<TopicPartition, long?>> CommittedAsync(ApiCall call) =>
        (await call.Admin.ListConsumerGroupOffsetsAsync(call["group"], null, null, call.Aborted)).EnsureSuccess().ToDictionary(static pair => pair.Key, static pair => pair.Value?.Offset);

    /// <summary>What the page may offer.</summary>
    public static Fields ActionsOn(ConsumerGroupDescription group)
    {
        var rights = new Rights(group.AuthorizedOperations);
        return new Fields { ["delete"] = rights.Allow(AclOperation.Delete), ["reset"] = rights.Allow(AclOperation.Read) };
    }

    public static IEnumerable<object> MembersOf(ConsumerGroupDescription group) =>
        group.Members.Select(static member => new Fields
        {
            ["memberId"] = member.MemberId,
            ["instanceId"] = member.InstanceId,
            ["clientId"] = member.ClientId,
            ["host"] = member.Host,
            ["assignment"] = member.Assignment,
        });

    /// <summary>Those of the partitions that exist, sorted by topic, with their leaders.</summary>
    public static async Task<PartitionFacts[]> PartitionsAsync(ApiCall call, HashSet<TopicPartition> wanted, bool wholeTopics = false)
    {
        var metadata = await call.Session.Brokers.MetadataAsync([.. wanted.Select(static partition => partition.Topic).Distinct()]);
        return
        [
            .. metadata.Topics.SelectMany(static topic => new TopicFacts(topic).Partitions)
                .Where(partition => wholeTopics || wanted.Contains(partition.Id))
                .OrderBy(static partition => partition.Topic, StringComparer.Ordinal),
        ];
    }

    /// <summary>A request without stakes has confirmed none, because a redrive's group looks like any other that is unused.</summary>
    private static void RequireConfirmedRemoval(ApiCall call) => GroupRemoval.PlanOf(call["group"]).RequireWithin(call.Shown ?? []);

    /// <summary>Finds a group of any type, also one whose members are not consumers, such as the workers of Kafka Connect.</summary>
    private static async Task<ConsumerGroupDescription> FindAsync(ApiCall call, string name)
    {
        var options = new DescribeGroupsOptions { IncludeAuthorizedOperations = true };
        var consumers = (await call.Admin.DescribeConsumerGroupsAsync([name], options, call.Aborted))[name];
        if (consumers is { Error.Code: ErrorCode.GroupIdNotFound } or { IsSuccess: true, Value.State: GroupState.Dead })
        {
            var share = (await call.Admin.DescribeShareGroupsAsync([name], options, call.Aborted))[name];
            if (!IsOfOtherType(share.Error))
            {
                return share.Value;
            }

            var streams = (await call.Admin.DescribeStreamsGroupsAsync([name], options, call.Aborted))[name];
            return IsOfOtherType(streams.Error) ? consumers.Value : streams.Value.AsConsumers();
        }

        if (consumers.Error?.Code != ErrorCode.InconsistentGroupProtocol)
        {
            return consumers.Value;
        }

        var others = (await call.Admin.DescribeClassicGroupsAsync([name], null, call.Aborted))[name].Value;
        return new(name, GroupType.Classic, others.State, others.Coordinator, others.ProtocolData, others.Members, null);
    }

    private static bool IsOfOtherType(KafkaException? error) => error?.Code is ErrorCode.GroupIdNotFound or ErrorCode.UnsupportedVersion;
}
