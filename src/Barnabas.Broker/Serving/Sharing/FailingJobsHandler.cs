using Barnabas.Broker.Changes;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Lists or gives up the jobs that keep failing in a partition that this broker leads, also if the group has no members.
/// Listing needs Describe on the group and the topic. Giving up needs Read on both, like a consumer's Reject. Thread-safe.
/// </summary>
internal sealed class FailingJobsHandler(SharePartitions leaders, SharingContext sharing, ChangeLog changes)
    : TaggedQuery(ExtensionTags.FailingJobs)
{
    /// <summary>Enough to name every job that can wait. The query's fields are decoded outside the request's memory budget.</summary>
    private const int MaxQueryBytes = 512 * 1024;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public override ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request)
    {
        if (request.UnknownTaggedFields!.Exists(static tagged => tagged.Data.Length > MaxQueryBytes))
        {
            return new ValueTask<IResponse?>(new DescribeClusterResponse { ErrorCode = ErrorCode.InvalidRequest });
        }

        // A reply can be far larger than its query, so a connection gets one at a time.
        Task<IResponse?> answer = RespondAsync(context, ExtensionField.Find<JobsQuery>(Tag, request.UnknownTaggedFields)!);
        context.HoldNextUntil(answer);
        return new ValueTask<IResponse?>(answer);
    }

    private static ErrorCode RefusalOf(RequestContext context, JobsQuery query)
    {
        if (!context.May(query.GivesUp ? Right.ReadGroup : Right.DescribeGroup, query.GroupId))
        {
            return ErrorCode.GroupAuthorizationFailed;
        }

        return context.RefusalOfTopic(query.GivesUp ? Right.ReadTopic : Right.DescribeTopic, query.Topic, Guid.Empty);
    }

    private static Change ChangeOf(JobsQuery query, JobsReply reply)
    {
        string jobs = Wording.Count(reply.Jobs.Sum(static some => some.LastOffset - some.FirstOffset + 1), "job");
        var offsets = reply.Jobs.Select(static some =>
            some.FirstOffset == some.LastOffset ? $"{some.FirstOffset}" : $"{some.FirstOffset}-{some.LastOffset}");
        string text = $"gave up {jobs} of share group {Change.Quote(query.GroupId)} in topic {Change.Quote(query.Topic)}: "
            + $"partition {query.Partition} at {string.Join(", ", offsets)}";

        // The leader keeps trying a write that has failed.
        return new Change(reply.ErrorCode == ErrorCode.None ? ErrorCode.None : ErrorCode.RequestTimedOut, text)
            .Needs(Right.DescribeTopic, query.Topic)
            .Needs(Right.DescribeGroup, query.GroupId);
    }

    private async Task<IResponse?> RespondAsync(RequestContext context, JobsQuery query)
    {
        var reply = new JobsReply();
        var refusal = ShareErrors.Of(RefusalOf(context, query));
        var error = refusal.IsFailure ? refusal : await FillAsync(context, query, reply).ConfigureAwait(false);
        reply.ErrorCode = error.Code;
        reply.ErrorMessage = error.Message;
        if (query.GivesUp && reply.Jobs.Count > 0)
        {
            changes.OnChanged(context, ChangeOf(query, reply));
        }

        return new DescribeClusterResponse { UnknownTaggedFields = [ExtensionField.Of(Tag, reply)] };
    }

    private async Task<ApiError> FillAsync(RequestContext context, JobsQuery query, JobsReply reply)
    {
        var topics = sharing.Image().Topics;
        if (topics.Find(query.Topic) is not { } topic)
        {
            return ShareErrors.Of(ErrorCode.UnknownTopicOrPartition);
        }

        var error = sharing.Partitions.Find(topic.Id, query.Partition, out var partition);
        if (error != ErrorCode.None || topics.Find(TopicName.ShareGroupState) is null)
        {
            return ShareErrors.Of(error);
        }

        // Loading a share partition that has no start offset would choose one.
        var key = new SharePartitionKey(query.GroupId, topic.Id, query.Partition);
        var summary = await sharing.Store.SummarizeAsync(key).ConfigureAwait(false);
        if (summary.Error != ErrorCode.None || summary.StartOffset < 0)
        {
            return ShareErrors.OfWrite(summary);
        }

        if (leaders.Attach(query.GroupId, partition!, context.Connection.MemoryOwner) is not { } leader)
        {
            return ShareErrors.NotLeader;
        }

        try
        {
            return await CollectAsync(context, leader, query, reply).ConfigureAwait(false);
        }
        finally
        {
            leader.Detach(new LockHolder(""));
        }
    }

    private async Task<ApiError> CollectAsync(RequestContext context, SharePartitionHost leader, JobsQuery query, JobsReply reply)
    {
        (long First, long Last)[] chosen = [.. query.Chosen.Select(static some => (some.FirstOffset, some.LastOffset)).Order()];
        long began = sharing.Time.GetTimestamp();
        while (sharing.Time.GetElapsedTime(began) < Timeout)
        {
            // There may be thousands of jobs, and a load may begin, so this leaves the network thread.
            FoundJobs found = await context.RunUnordered(() => leader.FindFailing(chosen, query.GivesUp)).ConfigureAwait(false);
            long nowMs = sharing.Time.MonotonicMs;
            reply.Jobs.AddRange(found.Jobs.Select(range => new JobsReply.FailingJobs
            {
                FirstOffset = range.First,
                LastOffset = range.Last,
                DeliveryCount = range.DeliveryCount,
                FailingMs = nowMs - range.FailingSinceMs,
            }));
            var error = await found.Outcome.ConfigureAwait(false);
            if (error.IsFailure || found.IsComplete)
            {
                return error;
            }

            await sharing.Calls.DelayAsync(Interval).ConfigureAwait(false);
        }

        return new ApiError(ErrorCode.RequestTimedOut, "The share coordinator did not respond in time.");
    }
}
