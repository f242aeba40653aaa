using Barnabas.Broker.Checks;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Producers;

namespace Barnabas.Broker.Transactions;

/// <summary>Reports transactions that block <c>read_committed</c> consumers beyond their timeout. Thread-safe.</summary>
internal sealed class TransactionCheck(
    NodeContext node, TransactionCoordinator coordinator, PartitionTable partitions, PeerQuestions peers, Func<MetadataImage> image)
{
    /// <summary>By default a coordinator looks for timed-out transactions every ten seconds.</summary>
    private const long GraceMs = 30_000;

    public Task RunAsync(Inspection inspection) => Task.WhenAll(FindOverdueAsync(inspection), FindHangingAsync(inspection));

    private Task FindOverdueAsync(Inspection inspection) => coordinator.SampleAsync(
        (shard, decision) =>
        {
            foreach (var open in shard.Transactions.Where(static one => one.Status == TransactionStatus.Ongoing || one.IsEnding))
            {
                long dueMs = (open.StartedMs < 0 ? open.UpdatedMs : open.StartedMs) + open.TimeoutMs;
                if (decision.NowMs - dueMs > GraceMs)
                {
                    inspection.Report(Overdue(open) with { SinceMs = dueMs });
                }
            }
        },
        NodeChecks.Timeout / 2,
        node.Time);

    private static Problem Overdue(Transaction open) => ProblemKind.TransactionStuck.Of(
        "A transaction is still open after its timeout, and blocks read_committed consumers.",
        "Bring back the missing replicas of its partitions. If none is missing, run "
        + "`barnabas transactions --bootstrap-server HOST:PORT force-terminate --transactional-id ID`.") with
    {
        Partitions = [.. open.Partitions.Select(static partition => new PartitionName(partition.Topic, partition.Index))],
        Details = [$"The transactional id is {open.Id}"],
    };

    /// <summary>Clients choose their timestamps, so an old transaction hangs only if no coordinator has it open.</summary>
    private async Task FindHangingAsync(Inspection inspection)
    {
        var suspects = OldTransactions(inspection.NowMs);
        if (suspects.Count == 0)
        {
            return;
        }

        var request = new ListTransactionsRequest
        {
            ProducerIdFilters = [.. suspects.Select(static suspect => suspect.Producer.ProducerId).Distinct()],
            StateFilters = ["Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"],
        };
        var coordinators = image().Topics.Find(TopicName.TransactionState)?.Partitions.Select(static one => one.Leader) ?? [];
        var responses = await Task.WhenAll(coordinators.Distinct().Select(id => peers.AskAsync(id, request, static response => response)))
            .ConfigureAwait(false);
        if (responses.Any(static response => response is not { ErrorCode: ErrorCode.None }))
        {
            inspection.Skip("for hanging transactions", "a transaction coordinator is unavailable");
            return;
        }

        HashSet<long> known = [.. responses.SelectMany(static response => response!.TransactionStates).Select(static one => one.ProducerId)];
        foreach (var (id, producer) in OldTransactions(inspection.NowMs).Intersect(suspects).Where(one => !known.Contains(one.Producer.ProducerId)))
        {
            Problem problem = ProblemKind.TransactionStuck.Of(
                "A transaction that no coordinator knows is hanging, and blocks read_committed consumers.",
                "Abort it with `barnabas transactions --bootstrap-server HOST:PORT abort --topic TOPIC --partition N --start-offset OFFSET`, "
                + "but only if `find-hanging` lists it too when an administrator runs that command.");
            string detail = $"The transaction in {id} starts at offset {producer.CurrentTransactionStartOffset}.";
            inspection.Report(problem with { Partitions = [id], Details = [detail] });
        }
    }

    /// <summary>The coordinator of a transaction in a mirror topic is in the source cluster.</summary>
    private List<(PartitionName Id, ActiveProducer Producer)> OldTransactions(long nowMs) =>
    [
        .. from partition in partitions.Topics.SelectMany(static topic => topic.Hosted)
           where partition.Role.IsLeader && partition.Log.LastStableOffset < partition.HighWatermark && !IsMirror(partition.Id.Topic)
           from producer in partition.Log.Producers.InTransactionUnlessStalled()
           where producer.LastTimestamp < nowMs - node.Configuration.TransactionMaxTimeoutMs - GraceMs
           select (new PartitionName(partition.Id.Topic, partition.Id.Partition), producer),
    ];

    private bool IsMirror(string topic) => MirrorSetting.Of(image().Configurations.OfTopic(topic)) is not null;
}
