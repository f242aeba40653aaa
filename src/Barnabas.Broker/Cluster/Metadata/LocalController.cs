using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;

namespace Barnabas.Broker.Metadata;

/// <summary>The active controller of a node that is its own controller: every call becomes a decision on the controller loop. Thread-safe.</summary>
internal sealed class LocalController(IDecisionLoop loop) : IClusterController
{
    private const int ReportPollMs = 100;

    /// <summary>Updates <c>kraft.version</c>, which belongs to the quorum and not to the controller.</summary>
    public QuorumUpgrade? QuorumUpgrade { get; init; }

    /// <summary>Limits how fast clients create and delete partitions.</summary>
    public MutationQuotas? Mutations { get; init; }

    /// <summary>Lets an unclean election wait for the replicas' reports.</summary>
    public NodeTasks? Tasks { get; init; }

    /// <summary>
    /// Waits until this node has applied what is committed, so that a client can use its change at once. The requests that
    /// keep the cluster running never wait for that, because applying may wait for the disk of any partition.
    /// </summary>
    public Func<Task> CatchUp { get; init; } = static () => Task.CompletedTask;

    /// <summary>The limit of the client that this instance acts for.</summary>
    private MutationBudget? Budget { get; init; }

    public IClusterController For(RequestContext client) =>
        Mutations is not null && MutationBudget.Of(Mutations, client) is { } budget
            ? new LocalController(loop) { QuorumUpgrade = QuorumUpgrade, Tasks = Tasks, CatchUp = CatchUp, Budget = budget }
            : this;

    public Task<CreateTopicsResponse> CreateTopicsAsync(CreateTopicsRequest request) => MutateAsync((controller, admit) => controller.CreateTopics(request, admit));

    public Task<DeleteTopicsResponse> DeleteTopicsAsync(DeleteTopicsRequest request, short version) =>
        MutateAsync((controller, admit) => controller.DeleteTopics(request, version, admit));

    public Task<CreatePartitionsResponse> CreatePartitionsAsync(CreatePartitionsRequest request) =>
        MutateAsync((controller, admit) => controller.CreatePartitions(request, admit));

    public Task<AlterConfigsResponse> AlterConfigsAsync(AlterConfigsRequest request) => ApplyAsync((controller, _) => controller.AlterConfigs(request));

    public Task<IncrementalAlterConfigsResponse> IncrementalAlterConfigsAsync(IncrementalAlterConfigsRequest request) =>
        ApplyAsync((controller, _) => controller.IncrementalAlterConfigs(request));

    public Task<UpdateFeaturesResponse> UpdateFeaturesAsync(UpdateFeaturesRequest request, short version) => QuorumUpgrade is { } quorum
        ? quorum.UpdateAsync(request, version, others => ApplyAsync((controller, _) => controller.UpdateFeatures(others, version)))
        : ApplyAsync((controller, _) => controller.UpdateFeatures(request, version));

    public Task<AllocateProducerIdsResponse> AllocateProducerIdsAsync(AllocateProducerIdsRequest request) =>
        AskAsync((controller, _) => controller.AllocateProducerIds(request));

    public Task<BrokerRegistrationResponse> RegisterBrokerAsync(BrokerRegistrationRequest request) =>
        SubmitAsync((controller, context) => controller.RegisterBroker(request, context));

    public Task<BrokerHeartbeatResponse> HeartbeatAsync(BrokerHeartbeatRequest request) =>
        SubmitAsync((controller, context) => controller.Heartbeat(request, context));

    public Task<UnregisterBrokerResponse> UnregisterBrokerAsync(UnregisterBrokerRequest request) =>
        WhenAppliedAsync(SubmitAsync((controller, _) => controller.UnregisterBroker(request)));

    public Task<ControllerRegistrationResponse> RegisterControllerAsync(ControllerRegistrationRequest request) =>
        SubmitAsync((controller, _) => controller.RegisterController(request));

    public Task<AssignReplicasToDirsResponse> AssignReplicasToDirsAsync(AssignReplicasToDirsRequest request) =>
        AskAsync((controller, _) => controller.AssignReplicasToDirectories(request));

    public Task<AlterPartitionResponse> AlterPartitionAsync(AlterPartitionRequest request) => AskAsync((controller, _) => controller.AlterPartition(request));

    public async Task<ElectLeadersResponse> ElectLeadersAsync(ElectLeadersRequest request)
    {
        int leftMs = request.ElectionType == ElectionControl.Unclean ? Math.Min(RecoveryControl.MaxReportWaitMs, request.TimeoutMs / 2) : 0;
        while (leftMs > 0 && Tasks is { IsStopping: false } && await AskAsync(AwaitsReports).ConfigureAwait(false))
        {
            await Tasks.DelayAsync(TimeSpan.FromMilliseconds(ReportPollMs)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            leftMs -= ReportPollMs;
        }

        return await ApplyAsync((controller, _) => controller.ElectLeaders(request)).ConfigureAwait(false);

        ControllerResult<bool> AwaitsReports(Controller controller, ControllerContext _) =>
            ControllerResults.Reply(controller.Recovery.AwaitsReports(controller.Image, request));
    }

    public Task<AlterPartitionReassignmentsResponse> AlterPartitionReassignmentsAsync(AlterPartitionReassignmentsRequest request) =>
        ApplyAsync((controller, _) => controller.AlterPartitionReassignments(request));

    public Task<ListPartitionReassignmentsResponse> ListPartitionReassignmentsAsync(ListPartitionReassignmentsRequest request) =>
        ApplyAsync((controller, _) => controller.ListPartitionReassignments(request));

    public Task<TResponse> ChangeAsync<TResponse>(ControllerChange<TResponse> change)
        where TResponse : class, IResponse, IMessageType<TResponse>, new() => ApplyAsync(change.Decide);

    private async Task<TReply> MutateAsync<TReply>(Func<Controller, PartitionAdmission?, ControllerResult<TReply>> decide)
        where TReply : IThrottleable
    {
        TReply reply = await ApplyAsync((controller, _) => decide(controller, Budget is null ? null : Budget.Admit)).ConfigureAwait(false);
        reply.ThrottleTimeMs = Budget?.DelayMs ?? 0;
        return reply;
    }

    private Task<TReply> ApplyAsync<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide) =>
        WhenAppliedAsync(AskAsync(decide));

    private async Task<TReply> WhenAppliedAsync<TReply>(Task<TReply> decision)
    {
        TReply reply = await decision.ConfigureAwait(false);

        // The change is committed, so the reply holds even if this node is too slow to apply it, or stops.
        await CatchUp().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reply;
    }

    private Task<TReply> AskAsync<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide) => loop.Image.Features.Migration == MigrationState.Waiting
        ? Task.FromException<TReply>(new ControllerUnavailableException("This quorum has not taken over from ZooKeeper yet."))
        : SubmitAsync(decide);

    private async Task<TReply> SubmitAsync<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide)
    {
        try
        {
            return await loop.SubmitAsync(decide).ConfigureAwait(false);
        }
        catch (RaftStorageException failure)
        {
            throw new ControllerUnavailableException(failure.Message, failure);
        }
    }
}
