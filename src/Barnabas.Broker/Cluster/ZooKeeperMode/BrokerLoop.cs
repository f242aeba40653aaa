using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.ZooKeeperMode.Controlling;
using Barnabas.Broker.ZooKeeperMode.Membership;
using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Storage.Management;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode;

/// <summary>
/// The metadata loop of a broker in ZooKeeper mode. Each step reads what has changed, keeps the broker registered, does the controller's work if it is the
/// controller, publishes the image, and then serves one waiting caller. During a migration, <c>quorumImage</c> returns the metadata of the KRaft quorum.
/// <see cref="RunAsync{T}"/>, <see cref="Wake"/> and the tasks are thread-safe.
/// </summary>
internal sealed class BrokerLoop
{
    private const int MaxAttempts = 20;

    private readonly BrokerOptions _options;
    private readonly BrokerIdentity _identity;
    private readonly NodeTasks _tasks;
    private readonly StepLoop _steps;
    private readonly Func<MetadataImage>? _quorumImage;
    private readonly Completion _loaded;
    private readonly Completion _completion;
    private readonly Queue<(Func<Task> Run, Action<Exception> Fail)> _callers = new();
    private Task _running = Task.CompletedTask;
    private int _attempts;
    private object? _published;

    /// <summary>Whether the quorum has registered this process. From then on, the broker must also notice if another process takes its id.</summary>
    private bool _isKnownToQuorum;

    public BrokerLoop(
        BrokerOptions options,
        BrokerIdentity identity,
        LogManager logs,
        Func<BrokerUpdaters> updaters,
        Func<MetadataImage>? quorumImage,
        NodeTasks tasks,
        Random random)
    {
        var logger = options.Logging.CreateLogger<BrokerLoop>();
        (_options, _identity, _quorumImage) = (options, identity, quorumImage);
        (_loaded, _completion) = (new(options.Threads), new(options.Threads));
        _tasks = tasks;
        _steps = new(options.Threads, options.Time, logger);
        Store = new(options, _steps.Wake);
        Feed = new(options.Threads, options.Time);
        Presence = new(identity.NodeId, Store, logs, options, logger);
        Control = new(options, identity, logs, Store, updaters, random, logger) { Survey = new SurveyMailbox(_steps.Wake) };
    }

    public ZnodeStore Store { get; }

    public ImageFeed Feed { get; }

    public BrokerPresence Presence { get; }

    public ZnodeController Control { get; }

    /// <summary>
    /// Whether a controller has contacted this incarnation of the broker. Until then, ZooKeeper may still name it as the leader of partitions whose latest
    /// records it has lost.
    /// </summary>
    public bool IsAdmitted { get; set; }

    public Task Completion => _completion.Task;

    private bool IsQuorumInCharge => Store.Reader.Controller.IsOfQuorum
        || (_quorumImage is not null && Store.Znodes[KafkaPaths.Controller] is null && Store.Znodes[KafkaPaths.Migration] is not null && !Store.HasElectedSinceMigration);

    /// <summary>Completes when the first image is published.</summary>
    public Task StartAsync()
    {
        _running = _tasks.RunAsync("following ZooKeeper", () => _options.Threads.Run(LoopAsync));
        return _loaded.Task;
    }

    public void Wake() => _steps.Wake();

    /// <summary>
    /// Runs work on the loop, after reading everything that was written before this call. The work is retried if one of its writes hits a conflict.
    /// </summary>
    /// <exception cref="ControllerUnavailableException">ZooKeeper cannot be used, or the broker is stopping.</exception>
    public Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        var done = new Completion<T>(_options.Threads);
        lock (_callers)
        {
            _callers.Enqueue((ServeAsync, done.Fail));
        }

        if (_steps.IsStopped)
        {
            FailCallers("This broker is stopping.");
        }

        Wake();
        return done.Task;

        async Task ServeAsync()
        {
            T result;
            try
            {
                result = await work().ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not ZooKeeperException)
            {
                done.Fail(failure);
                return;
            }

            await PublishAsync().ConfigureAwait(false);
            done.Complete(result);
        }
    }

    /// <param name="closesSession">Whether to close the session, so that the other nodes notice at once.</param>
    public async Task StopAsync(bool closesSession)
    {
        _steps.Stop();
        await (closesSession ? Store.Session.DisposeAsync().AsTask() : Store.Session.AbandonAsync()).ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    private async Task LoopAsync()
    {
        try
        {
            await _steps.RunAsync(StepAsync).ConfigureAwait(false);
            _completion.Complete();
        }
        catch (Exception failure)
        {
            _steps.Stop();
            _loaded.Fail(failure);
            _completion.Fail(failure);
        }

        FailCallers("This broker is stopping.");
        await Control.ResignAsync().ConfigureAwait(false);
    }

    private async Task StepAsync()
    {
        Func<Task>? caller;
        lock (_callers)
        {
            caller = _callers.TryPeek(out var next) ? next.Run : null;
        }

        try
        {
            await ReadAsync(syncs: caller is not null).ConfigureAwait(false);
            await Presence.StepAsync().ConfigureAwait(false);

            // During a migration, the quorum stays in control even if its claim is deleted.
            await Control.StepAsync(isCandidate: Presence.IsRegistered && !IsQuorumInCharge).ConfigureAwait(false);
            await PublishAsync().ConfigureAwait(false);
            _loaded.Complete();
            if (caller is not null)
            {
                await caller().ConfigureAwait(false);
                Served();
            }
        }
        catch (ZooKeeperException failure)
        {
            if (!failure.IsConflict || ++_attempts == MaxAttempts)
            {
                _attempts = 0;
                FailCallers(failure.Message);
            }

            await (_published is null ? Task.CompletedTask : PublishAsync()).ConfigureAwait(false);
            throw;
        }
    }

    private async Task ReadAsync(bool syncs)
    {
        await Store.RefreshAsync(syncs).ConfigureAwait(false);
        RequireOwnCluster();
        if (_published is null && Store.Errors is [var error, ..])
        {
            // Falling back to the defaults for a topic's settings could delete records, and missing ACLs would expose them to everyone.
            throw new BrokerStartException($"{error} Correct it with zookeeper-shell.");
        }

        if (Store.Reader.Controller.IsOfQuorum && _quorumImage is null)
        {
            throw new BrokerStartException(
                $"KRaft controller {Store.Reader.Controller.NodeId} has taken over this cluster. Set zookeeper.metadata.migration.enable or process.roles: see docs/operate/zookeeper.md.");
        }
    }

    private void RequireOwnCluster()
    {
        if (Store.Reader.ClusterId != _identity.ClusterId)
        {
            throw new IOException($"{KafkaPaths.ClusterId} in ZooKeeper is no longer {_identity.ClusterId}. The logs are untouched; restore ZooKeeper's data, and start the broker again.");
        }

        Presence.RequireOwnId();
    }

    private Task PublishAsync()
    {
        if (_steps.IsStopped)
        {
            return Task.CompletedTask;
        }

        RequireOwnCluster();
        ZnodeReader reader = Store.Reader;
        if (IsQuorumInCharge && _quorumImage?.Invoke() is { Features.Migration: MigrationState.DualWrite } image
            && image.Cluster.Broker(_identity.NodeId) is { } own && (_isKnownToQuorum |= own.IncarnationId == Presence.Registration?.IncarnationId))
        {
            return IsNews(image) ? Feed.PublishAsync(image, image.Provenance.LastOffset) : Task.CompletedTask;
        }

        // The quorum may have written more to ZooKeeper than this broker has fetched from it, and a partition must never revert to an older state.
        bool awaitsQuorum = IsQuorumInCharge && _published is not null;
        return !awaitsQuorum && IsNews((reader.Image, reader.Controller, reader.Topics.Deleting, IsAdmitted))
            ? Feed.PublishAsync(AsSeenHere(reader.Image), Store.Znodes.Zxid)
            : Task.CompletedTask;
    }

    private bool IsNews(object state)
    {
        (object? before, _published) = (_published, state);
        return !state.Equals(before);
    }

    /// <summary>
    /// Adds what the records do not contain: the controller, and the incarnation that opens the <see cref="Broker.Metadata.RegistrationGate"/>.
    /// </summary>
    private MetadataImage AsSeenHere(MetadataImage image)
    {
        var brokers = image.Cluster.Brokers;
        if (IsAdmitted && brokers.TryGetValue(_identity.NodeId, out var own))
        {
            brokers = brokers.SetItem(own.Id, own with { IncarnationId = Presence.Registration!.IncarnationId });
        }

        return image with { Cluster = image.Cluster with { Brokers = brokers, ControllingBroker = Store.Reader.Controller.NodeId } };
    }

    private void Served()
    {
        _attempts = 0;
        lock (_callers)
        {
            _callers.TryDequeue(out _);
        }

        Wake();
    }

    private void FailCallers(string reason)
    {
        lock (_callers)
        {
            while (_callers.TryDequeue(out var caller))
            {
                caller.Fail(new ControllerUnavailableException(reason));
            }
        }
    }
}
