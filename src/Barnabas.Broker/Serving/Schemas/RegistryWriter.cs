using Barnabas.Broker.Auditing;
using Barnabas.Broker.Changes;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Registry.Records;
using Barnabas.Schemas.Rest;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// The one writer, on the leader of <c>_schemas</c>. For one call at a time it replays the log to its end, decides, appends at exactly that end and in the
/// caller's leader epoch, and responds after the commit. Thread-safe.
/// </summary>
/// <remarks>After the error REQUEST_TIMED_OUT the records may or may not be committed. After any other error nothing was written.</remarks>
internal sealed class RegistryWriter(RegistryContext context, RegistryFollower follower, RegistryDecider decider)
{
    private readonly Turn _turn = new(context.Node.Threads);

    public async Task<RegistryReply> WriteAsync(RegistryQuery query, ForwardedCall call)
    {
        using var timeout = new CancellationTokenSource(RegistryTimeouts.Write, context.Node.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, context.Stopping);
        try
        {
            await _turn.TakeAsync(either.Token).ConfigureAwait(false);
            try
            {
                return await WriteInTurnAsync(query, call, either.Token).ConfigureAwait(false);
            }
            finally
            {
                _turn.Pass();
            }
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            return new(ErrorCode.LeaderNotAvailable, $"broker {context.Node.Id}, which leads {SchemasTopic.Name}, is busy or waits for its followers");
        }
    }

    /// <summary>Records the ids of a topic that has had no write since the <see cref="SchemaLedger"/> exists. Returns whether that is settled.</summary>
    public async Task<bool> AdoptAsync(Guid topicId)
    {
        await _turn.TakeAsync(context.Stopping).ConfigureAwait(false);
        try
        {
            var (snapshot, error) = await follower.CatchUpAsync().WaitAsync(context.Stopping).ConfigureAwait(false);
            var others = await context.Others.CountAsync().WaitAsync(context.Stopping).ConfigureAwait(false);
            if (error is not null || snapshot.TopicId != topicId || others.Error != ErrorCode.None)
            {
                return false;
            }

            return others.Number > 0 || await RecordAsync(topicId, snapshot.State, context.Stopping).ConfigureAwait(false) is null;
        }
        finally
        {
            _turn.Pass();
        }
    }

    /// <summary>Waits for the write in progress. Call it after the stop has begun, so that no other follows.</summary>
    public async Task DrainAsync()
    {
        await _turn.TakeAsync(CancellationToken.None).ConfigureAwait(false);
        _turn.Pass();
    }

    private static RegistryReply Respond(RegistryResponse response) => new() { Number = response.Status, Data = response.Body };

    private static ChangeAuthor AuthorOf(ForwardedCall call) =>
        new(AccessAudit.Registry, $"{call.Principal}", $"{call.Client}") { Operation = call.Method == "DELETE" ? "Delete" : "Alter" };

    private async Task<RegistryReply> WriteInTurnAsync(RegistryQuery query, ForwardedCall call, CancellationToken cancellation)
    {
        RegistryRequest request = new(call.Method, call.Target, call.Body);
        var access = RegistryAccess.Of(context, call.Principal, call.Client);
        if (context.Replica.Led(query.TopicId, query.LeaderEpoch) is not { } partition)
        {
            return context.Replica.NotLeader;
        }

        if (!await RegistryReplica.CommitAsync(partition, query.LeaderEpoch, partition.Log.LogEndOffset, RegistryTimeouts.Write).WaitAsync(cancellation).ConfigureAwait(false))
        {
            return context.Replica.NotLeader;
        }

        var (snapshot, error) = await follower.CatchUpAsync().WaitAsync(cancellation).ConfigureAwait(false);
        if (error is not null || snapshot.TopicId != query.TopicId)
        {
            return error is null ? context.Replica.NotLeader : new(ErrorCode.LeaderNotAvailable, error);
        }

        using var memory = decider.OpenMemory(call.Principal, call.Client);
        RegistryState before = snapshot.State.WithIdsAbove(SchemaLedger.Of(context.Topic.Image, query.TopicId).Floor);
        var decision = await decider.DecideAsync(before, request, access, memory, cancellation).ConfigureAwait(false);
        if (decision.Records.Count == 0)
        {
            return Respond(decision.Response);
        }

        if (call.Method == "DELETE" && RefusalOf(decision.Records) is { } refusal)
        {
            context.Node.Changes.AuditRefusal(AuthorOf(call), refusal);
            return Respond(RegistryErrors.Forbidden(refusal.Text));
        }

        if (await RefuseBesideOthersAsync().WaitAsync(cancellation).ConfigureAwait(false) is { } refused)
        {
            return refused;
        }

        // The metadata has an id before any client does, and guards the topic until its last schema is really gone.
        RegistryState after = decision.After!;
        bool removesLastSchema = before.SchemaCount > 0 && after.SchemaCount == 0;
        if (await RecordAsync(query.TopicId, removesLastSchema ? before : after, cancellation).ConfigureAwait(false) is { } reason)
        {
            return new(ErrorCode.LeaderNotAvailable, reason);
        }

        var reply = await CommitAsync(partition, query.LeaderEpoch, snapshot.End, call, decision, cancellation).ConfigureAwait(false);
        if (removesLastSchema && reply is { Error: ErrorCode.None } && reply.Number == decision.Response.Status)
        {
            // The change is made, so the caller's deadline no longer counts. If this fails, the guard stays until the next write.
            await RecordAsync(query.TopicId, after, CancellationToken.None).ConfigureAwait(false);
        }

        return reply;
    }

    /// <summary>Returns why the ids could not be recorded, or null. A copy refuses the write anyway.</summary>
    private async Task<string?> RecordAsync(Guid topicId, RegistryState state, CancellationToken cancellation) =>
        SchemaLedger.IsHeld(context.Topic.Image)
            ? null
            : await context.Topic.RecordAsync(topicId, state.HighestId, state.SchemaCount > 0).WaitAsync(cancellation).ConfigureAwait(false);

    /// <summary>A subject belongs to the topic before its last hyphen, which <c>key</c>, <c>value</c> or a record's name follows.</summary>
    private Change? RefusalOf(IEnumerable<RegistryRecord> deletions)
    {
        MetadataImage image = context.Topic.Image;
        var refusals = from record in deletions
                       let key = RecordKey.Parse(record.Key)
                       where key.Type is RecordKey.Schema or RecordKey.DeleteSubject
                       let topic = key.Subject.Name[..Math.Max(key.Subject.Name.LastIndexOf('-'), 0)]
                       where image.Topics.Find(topic) is not null
                       let error = TopicRules.Of(image).CheckSchemaDeletion(topic)
                       where error.IsFailure
                       select (Change?)new Change(error.Code, error.Message!).Needs(Right.DeleteTopic, topic);
        return refusals.FirstOrDefault();
    }

    private async Task<RegistryReply?> RefuseBesideOthersAsync()
    {
        string group = context.Others.Group;
        var members = await context.Others.CountAsync().ConfigureAwait(false);
        return members.Error != ErrorCode.None
            ? new(ErrorCode.CoordinatorNotAvailable, $"the group {group} would show whether another registry is writing, but {members.Message}")
            : members.Number > 0 ? Respond(RegistryRefusals.ReadOnly($"another registry is running: the group {group} has members. Stop it, or write through it"))
            : null;
    }

    private async Task<RegistryReply> CommitAsync(
        Partition partition, int leaderEpoch, long end, ForwardedCall call, RegistryDecision decision, CancellationToken cancellation)
    {
        var appended = await context.Disk.Run(() => partition.AppendAt(end, BatchOf(decision.Records), leaderEpoch)).ConfigureAwait(false);
        switch (appended.ErrorCode)
        {
            case ErrorCode.None:
                break;
            case ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge:
                return Respond(RegistryErrors.TooLarge($"The change does not fit into the topic {SchemasTopic.Name}. Raise its max.message.bytes and segment.bytes."));
            case ErrorCode.PolicyViolation:
            case ErrorCode.NotEnoughReplicas when partition.Log.Config.IsHeldByRestore:
                return Respond(RegistryRefusals.ReadOnly($"{SchemasTopic.Name} is a copy of another cluster's. Register the schema there, or end the mirror"));
            case ErrorCode.NotLeaderOrFollower:
                return context.Replica.NotLeader;
            case ErrorCode.OffsetOutOfRange:
                return new(appended.ErrorCode, $"a producer is writing to {SchemasTopic.Name}");
            case ErrorCode.NotEnoughReplicas:
                return new(appended.ErrorCode, $"{SchemasTopic.Name} has fewer in-sync replicas than its min.insync.replicas");
            default:
                // A flush can fail after the records have been appended.
                Log(call, decision, ErrorCode.RequestTimedOut);
                return new(ErrorCode.RequestTimedOut, $"broker {context.Node.Id} cannot write to {SchemasTopic.Name}: {appended.ErrorCode}");
        }

        var outcome = await WaitForCommitAsync(partition, appended, cancellation).ConfigureAwait(false);
        Log(call, decision, outcome == ErrorCode.None ? outcome : ErrorCode.RequestTimedOut);
        return outcome == ErrorCode.None ? Respond(decision.Response)
            : new(ErrorCode.RequestTimedOut, $"the change did not reach all in-sync replicas of {SchemasTopic.Name}: {outcome}");
    }

    private static async Task<ErrorCode> WaitForCommitAsync(Partition partition, AppendResult appended, CancellationToken cancellation)
    {
        try
        {
            return await partition.WhenCommittedAsync(appended, RegistryTimeouts.Write).AsTask().WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return ErrorCode.RequestTimedOut;
        }
    }

    private void Log(ForwardedCall call, RegistryDecision decision, ErrorCode outcome) => context.Node.Changes.Write(
        AuthorOf(call), "schema registry", decision.Records.Select(record => RegistryChanges.Of(record, outcome)));

    private byte[] BatchOf(IReadOnlyList<RegistryRecord> records)
    {
        long now = context.Node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        using var batch = new RecordBatchBuilder();
        foreach (var record in records)
        {
            batch.Append(now, record.Key, record.Value);
        }

        return batch.ToArray();
    }
}
