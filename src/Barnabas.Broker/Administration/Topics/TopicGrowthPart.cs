using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Topics;

/// <summary>
/// Carries out the steps of <see cref="TopicGrowth"/> for the topics whose partition 0 has its first replica here. If several
/// brokers did, one with old metadata could remove a replica again. Without a step to take, it has no timer. Thread-safe.
/// </summary>
internal sealed partial class TopicGrowthPart(NodeContext node, MetadataPart metadata, LogManager logs)
    : BackgroundPart(node.NewTasks(node.Logging.CreateLogger<TopicGrowthPart>())), IMetadataPublisher
{
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(10);

    private readonly ILogger _logger = node.Logging.CreateLogger<TopicGrowthPart>();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ErrorCode> _lastErrors = [];

    /// <summary>The brokers that the last warning of each topic has named. Owned by the metadata loop.</summary>
    private readonly Dictionary<string, int[]> _awaited = [];
    private bool _isRunning;

    public override IEnumerable<IMetadataPublisher> Subscribers => [metadata.Hosting.Before(this)];

    /// <summary>Bytes per second.</summary>
    private long Throttle => node.Current.Value.Get(BalancerConfigs.BalancerThrottle);

    public void OnMetadataChange(MetadataChange change)
    {
        WarnOfAbsentBrokers(change.Image);
        lock (_gate)
        {
            if (_isRunning || TakeSteps().Length == 0)
            {
                return;
            }
        }

        Tasks.StartLoop("adding replicas to internal topics", RunAsync);
    }

    /// <summary>Every broker warns, because the one that takes the steps may be down too.</summary>
    private void WarnOfAbsentBrokers(MetadataImage image)
    {
        foreach (string name in InternalTopicSettings.Names)
        {
            int[] awaited = image.Topics.Find(name) is { } topic ? TopicGrowth.AwaitedBrokers(topic, image) : [];
            foreach (int broker in awaited.Except([node.Id, .. _awaited.GetValueOrDefault(name, [])]))
            {
                LogAwaits(name, broker);
            }

            _awaited[name] = awaited;
        }
    }

    /// <summary>Returns the next step of each topic. The loop counts as running for as long as there are any.</summary>
    private TopicGrowth.Step[] TakeSteps()
    {
        lock (_gate)
        {
            TopicGrowth.Step[] steps = [.. InternalTopicSettings.Names.Select(StepOf).OfType<TopicGrowth.Step>()];
            _isRunning = steps.Length > 0;
            return steps;
        }
    }

    private TopicGrowth.Step? StepOf(string name)
    {
        MetadataImage image = metadata.Image();
        return TopicGrowth.MarkOf(name, image) is not null
            && image.Topics.Find(name) is { Partitions: [var first, ..] } topic
            && first.Replicas[0] == node.Id
            && InternalTopicSettings.Find(name, node.Current.Value) is { } usual
                ? TopicGrowth.Next(topic, usual, image, new TopicGrowth.Budget(Throttle, index => SizeOf(name, index)))
                : null;
    }

    /// <summary>A topic that lacks replicas is usually on all of its brokers. Otherwise partition 0, which is here, stands in.</summary>
    private long SizeOf(string topic, int partition) => (logs.Get(new(topic, partition)) ?? logs.Get(new(topic, 0)))?.Size ?? 0;

    private async Task RunAsync()
    {
        while (!Tasks.IsStopping && TakeSteps() is { Length: > 0 } steps)
        {
            bool hasFailed = false;
            foreach (TopicGrowth.Step step in steps)
            {
                ErrorCode error = await Tasks.UntilStopping(SendAsync(step)).ConfigureAwait(false);
                Report(step, error);
                hasFailed |= error != ErrorCode.None;
                if (error == ErrorCode.None && step is TopicGrowth.Step.Reassign reassign)
                {
                    await PaceAsync(reassign.Bytes).ConfigureAwait(false);
                }
            }

            if (hasFailed)
            {
                await Tasks.DelayAsync(Backoff).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Waits as long as a throttled copy would take. A change of the throttle applies within a second.</summary>
    private async Task PaceAsync(long bytes)
    {
        while (bytes > 0 && !Tasks.IsStopping)
        {
            long rate = Throttle;
            await Tasks.DelayAsync(TimeSpan.FromSeconds((double)Math.Min(bytes, rate) / rate)).ConfigureAwait(false);
            bytes -= rate;
        }
    }

    private async Task<ErrorCode> SendAsync(TopicGrowth.Step step)
    {
        var controller = metadata.Source.ActiveController;
        try
        {
            if (step is TopicGrowth.Step.Configure configure)
            {
                var altered = await controller.IncrementalAlterConfigsAsync(configure.Request).ConfigureAwait(false);
                return altered.Responses[0].ErrorCode;
            }

            var request = ((TopicGrowth.Step.Reassign)step).Request;
            var moved = await controller.AlterPartitionReassignmentsAsync(request).ConfigureAwait(false);
            return moved.Responses.SelectMany(static topic => topic.Partitions, static (_, partition) => partition.ErrorCode)
                .FirstOrDefault(static error => error != ErrorCode.None, moved.ErrorCode);
        }
        catch (ControllerUnavailableException)
        {
            return ErrorCode.NotController;
        }
    }

    private void Report(TopicGrowth.Step step, ErrorCode error)
    {
        if (error == ErrorCode.None && step is TopicGrowth.Step.Reassign reassign)
        {
            LogGrowing(step.Topic, reassign.Replicas, reassign.Request.Topics[0].Partitions.Count);
        }
        else if (error != ErrorCode.None && error != _lastErrors.GetValueOrDefault(step.Topic))
        {
            LogRefused(step.Topic, error);
        }

        _lastErrors[step.Topic] = error;
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Topic} was created for fewer brokers, and now gets {Replicas} replicas for {Partitions} of its partitions")]
    private partial void LogGrowing(string topic, int replicas, int partitions);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Topic} waits for broker {Broker}, which is down, and gains no other replicas meanwhile. Start that broker, "
            + "or cancel the move with barnabas reassign-partitions --cancel")]
    private partial void LogAwaits(string topic, int broker);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Topic} cannot get more replicas at the moment: {Error}. This is retried. "
            + "You can also add replicas with barnabas topics --alter --replication-factor")]
    private partial void LogRefused(string topic, ErrorCode error);
}
