using Barnabas.Broker.Listeners;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Serves share consumers from the partitions that this broker leads. It comes after the listeners in the list, so that
/// long polls end before the listeners wait for them.
/// </summary>
internal sealed class SharingPart : BackgroundPart
{
    private readonly SharingContext _context;
    private readonly SharePartitions _partitions;
    private readonly ShareSessions _sessions;
    private readonly FailingJobsHandler _failingJobs;

    public SharingPart(
        NodeContext node, MetadataPart metadata, PartitionTable partitions, DiskThreads disk, ShareStatePart state, IDeadLetterWriter deadLetters)
        : base(node.NewTasks(node.Logging.CreateLogger<SharingPart>()))
    {
        var logger = node.Logging.CreateLogger<SharingPart>();
        _context = new(partitions, state.Store, deadLetters, metadata.Image, node.Configuration, state.Tasks, disk, logger)
        {
            Memory = node.Memory,
            GiveUps = new GiveUps(node.History, node.Time, node.Logging.CreateLogger<GiveUps>()),
        };
        _partitions = new(_context);
        _sessions = new(_partitions, _context);
        _failingJobs = new FailingJobsHandler(_partitions, _context, node.Changes);
        node.History.Queues = _partitions.Describe;
        node.Checks.AddInstant("the queues", inspection => FailingJobsCheck.Run(inspection, _partitions.Describe(null)));
        Subscribers = [new DeadLetterRecovery(node.Id, _partitions, _context, Tasks)];
    }

    public override IEnumerable<IMetadataPublisher> Subscribers { get; }

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site)
    {
        var hints = new LeaderHints(_context.Image);
        return site.IsOfController
            ? []
            : [new ShareFetchHandler(_sessions, _context, hints, Tasks.Stopping), new ShareAcknowledgeHandler(_sessions, _context, hints)];
    }

    public override IEnumerable<TaggedQuery> QueriesFor(HandlerSite site) => site.IsOfController ? [] : [_failingJobs];

    public override void DeclareMetrics(Instruments instruments)
    {
        _context.Metrics.Declare(instruments, _sessions, _partitions);
        _context.GiveUps.Declare(instruments);
    }

    public override ValueTask DisposeAsync()
    {
        _partitions.Stop();
        return ValueTask.CompletedTask;
    }
}
