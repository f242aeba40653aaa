using Barnabas.Broker.Background;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.ZooKeeperMode.Controlling;
using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Raft;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode;

/// <summary>
/// The active KRaft controller's part in a migration from ZooKeeper (KIP-866). When all brokers have registered, it takes <c>/controller</c> and copies the
/// znodes into the metadata log. From then on it copies every committed change back, and updates the brokers that are still in ZooKeeper mode. Runs a loop of
/// its own.
/// </summary>
internal sealed class MigrationDriver : IMetadataPublisher, IAsyncDisposable
{
    private readonly BrokerOptions _options;
    private readonly BrokerIdentity _identity;
    private readonly NodeLinks _links;
    private readonly ControllerLoop _loop;
    private readonly NodeTasks _tasks;
    private readonly StepLoop _steps;
    private readonly ZnodeStore _store;
    private readonly NotificationPurge _purge;
    private readonly ILogger _logger;
    private readonly Completion _completion;
    private Task _running = Task.CompletedTask;
    private BrokerUpdaters? _updaters;
    private ControllerClaim _claim = ControllerClaim.Nobody;
    private bool _wasInCharge;
    private string? _status;

    /// <summary>The metadata that ZooKeeper has; null if it takes a full comparison to find out.</summary>
    private MetadataImage? _written;

    public MigrationDriver(BrokerOptions options, NodeLinks links, BrokerIdentity identity, ControllerLoop loop, NodeTasks tasks)
    {
        (_options, _links, _identity, _loop) = (options, links, identity, loop);
        _logger = options.Logging.CreateLogger<MigrationDriver>();
        _completion = new(options.Threads);
        _tasks = tasks;
        _steps = new(options.Threads, options.Time, _logger);
        _store = new(options, _steps.Wake);
        _purge = new(_store.Session);
    }

    /// <summary>Fails if the driver cannot continue.</summary>
    public Task Completion => _completion.Task;

    /// <summary>On the active controller, how many records of the metadata log ZooKeeper lacks; otherwise 0. Thread-safe.</summary>
    public long Lag => _loop.Quorum.Leader.IsLeader(_identity.NodeId) && _loop.Image is { Features.Migration: MigrationState.DualWrite } image
        ? image.Provenance.LastOffset - (_store.Reader.MigratedOffset ?? -1)
        : 0;

    private long NowMs => _options.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public void Start() => _running = _tasks.RunAsync("migrating from ZooKeeper", () => _options.Threads.Run(RunAsync));

    public void OnMetadataChange(MetadataChange change) => _steps.Wake();

    /// <summary>Gives ZooKeeper a moment to catch up, because the controller may be stopping for a rollback.</summary>
    public async Task DrainAsync()
    {
        for (int pauses = 0; pauses < 100 && _wasInCharge && Lag > 0; pauses++)
        {
            await _options.Threads.Delay(TimeSpan.FromMilliseconds(50), _options.Time, CancellationToken.None).ConfigureAwait(false);
        }

        if (Lag is > 0 and var lag)
        {
            _logger.Migration(LogLevel.Warning, $"ZooKeeper lacks the last {lag} records of the metadata log. Do not roll back before a controller has written them.");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _steps.Stop();
        await _store.Session.DisposeAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        try
        {
            await _steps.RunAsync(StepAsync).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _completion.Fail(failure);
        }

        await BeginTermAsync(ControllerClaim.Nobody).ConfigureAwait(false);
    }

    private async Task StepAsync()
    {
        try
        {
            var leader = _loop.Quorum.Leader;
            var claim = leader.IsLeader(_identity.NodeId) ? new(leader.LeaderId, leader.Epoch) : ControllerClaim.Nobody;
            await (claim == _claim ? Task.CompletedTask : BeginTermAsync(claim)).ConfigureAwait(false);
            await (claim.IsOfQuorum ? DriveAsync() : Task.CompletedTask).ConfigureAwait(false);
        }
        catch (RaftStorageException failure)
        {
            Report(LogLevel.Information, $"interrupted. {failure.Message}");
        }
        catch (Exception failure) when (failure is not (ZooKeeperException or BrokerStartException))
        {
            _logger.Failed(failure, "A step of the migration");
        }
    }

    private async Task BeginTermAsync(ControllerClaim claim)
    {
        await (_updaters?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        (_updaters, _written, _claim, _wasInCharge) = (null, null, ControllerClaim.Nobody, false);
        if (claim.IsOfQuorum)
        {
            // Once a decision completes, the image has everything that earlier controllers committed.
            await _loop.SubmitAsync(static (_, _) => ControllerResults.Reply(true)).ConfigureAwait(false);
            (_updaters, _claim) = (new(_options, _links, static () => { }, _tasks), claim);
        }
    }

    private async Task DriveAsync()
    {
        MetadataImage image = _loop.Image;
        if (!image.Features.UsesZooKeeper)
        {
            Report(LogLevel.Warning, "this quorum has a cluster of its own, or has finished. Remove zookeeper.metadata.migration.enable.");
            return;
        }

        await _store.RefreshAsync().ConfigureAwait(false);
        bool isWaiting = image.Features.Migration == MigrationState.Waiting;
        if (MigrationErrors.Find(_store, image, _identity.ClusterId, _claim, _wasInCharge) is { } reason)
        {
            Report(LogLevel.Error, $"stopped. {reason}");
        }
        else if (isWaiting && !_store.Reader.Controller.IsOfQuorum && MigrationErrors.FindAwaited(_store, image, _loop.Quorum) is { } awaited)
        {
            Report(LogLevel.Information, $"waiting for {awaited}.");
        }
        else if (_store.Reader.Controller != _claim)
        {
            await ClaimAsync().ConfigureAwait(false);
        }
        else if (isWaiting)
        {
            MetadataImage copied = WithoutDeletedTopics();
            Report(LogLevel.Information, $"copying {copied.Topics.ById.Count} topics and {copied.Acls.Entries.Count} ACLs.");
            await _loop.SubmitAsync((controller, _) => controller.Migration.Import(controller.Image, copied, _store.HasRestarted)).ConfigureAwait(false);
        }
        else
        {
            await WriteBackAsync(image).ConfigureAwait(false);
        }
    }

    /// <summary>In ZooKeeper, a deletion waits for the topic's reassignments. KRaft has no such state, so the deletion takes effect now.</summary>
    private MetadataImage WithoutDeletedTopics()
    {
        MetadataImage image = _store.Reader.Image;
        var delta = new MetadataDelta(image);
        foreach (string name in _store.Reader.Topics.DeletesTopics ? _store.Znodes.Children(KafkaPaths.Deletions) : [])
        {
            if (image.Topics.Find(name) is { } topic)
            {
                delta.Replay(new RemoveTopicRecord { TopicId = topic.Id });
            }
        }

        return delta.Apply(image.Provenance);
    }

    private async Task ClaimAsync()
    {
        await _updaters!.DisposeAsync().ConfigureAwait(false);
        (_updaters, _written) = (new(_options, _links, static () => { }, _tasks), null);
        Operation mark = _store.Znodes[KafkaPaths.Migration] is { } marked
            ? Operation.SetData(KafkaPaths.Migration, marked.Data, marked.Version)
            : _store.Session.Create(KafkaPaths.Migration, ClusterZnodes.WriteMigration(_claim, MetadataProvenance.Empty));
        await _store.ClaimAsync(_claim, NowMs, mark).ConfigureAwait(false);
        _logger.Elected(_claim.NodeId, _store.Reader.ControllerEpoch);
    }

    /// <summary>Apache Kafka's brokers read the settings of a new topic from ZooKeeper, so it is written there before they are notified.</summary>
    private async Task WriteBackAsync(MetadataImage image)
    {
        ZnodeReader reader = _store.Reader;
        int epoch = reader.ControllerEpoch;
        (MetadataImage before, _written) = (_written ?? reader.Image, null);
        ZnodeChange[] changes =
        [
            .. _store.Znodes.Children(KafkaPaths.Deletions).SelectMany(name => image.Topics.Find(name) is { } topic && (reader.Topics.Deleting.GetValueOrDefault(name) ?? topic).Id == topic.Id
                ? [new(KafkaPaths.Deletion(name), null)]
                : ZnodeWriter.Remove(name)),
            new(KafkaPaths.Reassignments, null),
            .. new ZnodeWriter(_identity.NodeId, epoch).All(before, image, _store.Passwords),
            new(KafkaPaths.Migration, ClusterZnodes.WriteMigration(_claim, image.Provenance)),
        ];
        BrokerRegistration[] remaining = [.. image.Cluster.Brokers.Values.Where(static broker => broker.IsMigratingZkBroker)];
        try
        {
            await _store.WriteAsync(_store.Election!.Value, changes).ConfigureAwait(false);
            (_written, _wasInCharge) = (image, true);
            Send();
        }
        catch (ZooKeeperException failure) when (failure is { IsConflict: false, IsDisconnection: false })
        {
            // This lasts until an operator fixes it, and partitions need leaders in the meantime.
            Send();
            throw;
        }

        Report(LogLevel.Information, remaining.Length > 0
            ? $"the metadata is copied. Restart these brokers in KRaft mode: {string.Join(", ", remaining.Select(static broker => broker.Id))}."
            : "all brokers are in KRaft mode. To make it final, restart the controllers without zookeeper.metadata.migration.enable.");
        await _purge.RunWhenDueAsync(_options.Time.MonotonicMs).ConfigureAwait(false);

        void Send() => _updaters!.Send(new(_claim, epoch, image), remaining.Where(static broker => !broker.Fenced));
    }

    private void Report(LogLevel level, string status)
    {
        if (status != _status)
        {
            _status = status;
            _logger.Migration(level, status);
        }
    }
}
