using Barnabas.Broker.Controllers;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Controlling;

/// <summary>
/// Runs KRaft's <see cref="Controller"/>, and stores its records as znodes. As in Apache Kafka, every broker may write topics, settings and ACLs, but only the
/// one that holds <c>/controller</c> may change a partition. Owned by the <see cref="BrokerLoop"/>.
/// </summary>
internal sealed class ZnodeController
{
    private readonly int _brokerId;
    private readonly ZnodeStore _store;
    private readonly Controller _controller;
    private readonly Func<BrokerUpdaters> _updaters;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly ILogger _logger;

    public ZnodeController(
        BrokerOptions options, BrokerIdentity identity, LogManager logs, ZnodeStore store, Func<BrokerUpdaters> updaters, Random random, ILogger logger)
    {
        (_brokerId, _store, _updaters, _time, _random, _logger) = (identity.NodeId, store, updaters, options.Time, random, logger);
        _controller = new(
            ControllerConfiguration.Of(options.Configuration, identity, logs, logger) with
            {
                IsNameTaken = name => (store.Znodes[KafkaPaths.Topic(name)] ?? store.Znodes[KafkaPaths.Deletion(name)]) is not null,
            },
            new ControllerConfigValidator(options.Configuration) { Logger = logger },
            random);
    }

    /// <summary>Brokers send no heartbeats in this mode, so the controller's own broker reports the logs of all.</summary>
    public required SurveyMailbox Survey { get; init; }

    /// <summary>Null unless this broker is the controller.</summary>
    public ZnodeTerm? Term { get; private set; }

    private ControllerContext Context => new(_time.GetUtcNow().ToUnixTimeMilliseconds(), 0) { MonotonicMs = _time.MonotonicMs };

    /// <summary>Runs for election if there is no controller, and does the controller's pending work.</summary>
    public async Task StepAsync(bool isCandidate)
    {
        if (isCandidate && _store.Znodes[KafkaPaths.Controller] is null)
        {
            await _store.ClaimAsync(new(_brokerId), Context.NowMs).ConfigureAwait(false);
        }

        // The reply to a claim may be lost, so only the znode shows who has won.
        int? election = _store.Znodes[KafkaPaths.Controller]?.Owner == _store.Session.Id ? _store.Election : null;
        if (Term?.Election != election)
        {
            await ResignAsync().ConfigureAwait(false);
            if (election is { } won)
            {
                _logger.Elected(_brokerId, _store.Reader.ControllerEpoch);
                _controller.Activate([], Context);
                Term = new(this, _store, won, _updaters(), _logger);
            }
        }

        try
        {
            if (Term is { } term)
            {
                _controller.Recovery.Survey.Receive(_store.Reader.Image, _brokerId, Survey.Take());
                await term.StepAsync(_time.MonotonicMs).ConfigureAwait(false);
                Survey.Ask(_controller.Recovery.Survey.QuestionsFor(_controller.Image, _brokerId));
            }
        }
        catch (Exception failure) when (failure is not ZooKeeperException)
        {
            _logger.Failed(failure, "The work of the controller");
        }
    }

    /// <summary>Decides on the current image, and stores the records.</summary>
    /// <exception cref="ControllerUnavailableException">Only the controller may make this decision, and this broker is not the controller.</exception>
    public async Task<ControllerResult<TReply>> DecideAsync<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide, bool needsControl = true)
    {
        // A term that has just been superseded finds that out when ZooKeeper refuses its write.
        if ((Term?.Election ?? _store.Election) is not { } election || (Term is null && (needsControl || _store.Reader.Controller.IsOfQuorum)))
        {
            throw NotController();
        }

        MetadataImage before = Term?.Image ?? _store.Reader.Image;
        _controller.Reset(before);
        ControllerResult<TReply> result = decide(_controller, Context);
        if (Term is null && result.Records.Any(static record => record.Message is PartitionChangeRecord))
        {
            throw NotController();
        }

        if (result.Records.Count > 0)
        {
            var writer = new ZnodeWriter(_brokerId, _store.Reader.ControllerEpoch) { MarksDeletions = true, OmitsStates = Term is null };
            await _store.WriteAsync(election, writer.All(before, before.After(result.Records), _store.Passwords)).ConfigureAwait(false);
        }

        return result;
    }

    public async Task ResignAsync()
    {
        if (Term is { } ended)
        {
            Term = null;
            _logger.Deposed(_brokerId);
            await ended.DisposeAsync().ConfigureAwait(false);
        }
    }

    public Guid NewTopicId() => KafkaUuid.Create(_random);

    private ControllerUnavailableException NotController() => new($"Broker {_brokerId} is not the controller; node {_store.Reader.Controller.NodeId} is.");
}
