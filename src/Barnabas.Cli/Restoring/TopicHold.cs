using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Keeps producers, and other runs, out of a topic. The last run that has marked the topic holds it, and an earlier one stops at its
/// next step. Used once.
/// </summary>
/// <param name="site">The cluster.</param>
/// <param name="topic">The topic as the run has seen it.</param>
/// <param name="plan">What the mark says, apart from its holder.</param>
internal sealed class TopicHold(RestoreSite site, TopicState topic, RestoreMark plan)
{
    private readonly CopyWriter _writer = new(site.Admin.Cluster);
    private bool _hasMarked;
    private bool _isTaken;

    public RestoreMark Mark { get; } = plan with { Holder = site.Run.Context.Random.Next() };

    /// <summary>Met until any run changes the topic's mark.</summary>
    public TopicCondition AsSeen => new() { TopicId = topic.Topic.Id, Mark = topic.Topic.Settings.GetValueOrDefault(MirrorSetting.Key, "") };

    /// <summary>Met while this run holds the topic.</summary>
    public TopicCondition AsHeld => new() { TopicId = topic.Topic.Id, Mark = $"{Mark}" };

    /// <summary>Returns the ends of the partitions, once their leaders refuse producers and have committed all records.</summary>
    public async Task<long[]> TakeAsync()
    {
        // The question may have waited for a long time. If the topic has changed, there is no mark to give up.
        await RequireUnchangedAsync().ConfigureAwait(false);
        _hasMarked = true;
        await site.Present.AlterAsync([ConfigAlteration.Set(MirrorSetting.Key, $"{Mark}")], CancellationToken.None, AsSeen).ConfigureAwait(false);
        long[] ends = await EndsAsync().ConfigureAwait(false);
        _isTaken = true;
        return ends;
    }

    /// <summary>Succeeds only while every leader knows this run as the holder.</summary>
    public async Task<long[]> EndsAsync()
    {
        var described = await site.Admin.DescribeTopicsAsync([site.Name], null, site.Run.Cancellation).ConfigureAwait(false);
        int count = described[site.Name].IsSuccess ? described[site.Name].Value.Partitions.Length : 0;
        CopyAppend[] probes =
        [
            .. from index in Enumerable.Range(0, Math.Max(count, topic.Topic.Partitions.Count))
               select new CopyAppend(new TopicPartition(site.Name, index), topic.Topic.Id, Mark.Setting, Batches: null),
        ];
        long began = site.Run.Context.Time.GetTimestamp();
        while (true)
        {
            CopyResult[] results = await _writer.AppendAsync(probes, site.Run.Cancellation).ConfigureAwait(false);
            int failed = Array.FindIndex(results, static result => result.Error != ErrorCode.None);
            if (failed < 0)
            {
                return [.. results.Select(static result => result.LogEnd)];
            }

            if (_isTaken && results[failed].Error == ErrorCode.PolicyViolation)
            {
                throw Changed();
            }

            await RequireUnchangedAsync().ConfigureAwait(false);
            bool mayRetry = results[failed].Error == ErrorCode.PolicyViolation || results[failed].Error.IsRetriable;
            if (!mayRetry || site.Run.Context.Time.GetElapsedTime(began) > RestoreSite.Timeout)
            {
                throw new ToolException($"{site.Name}-{failed} cannot be written: {results[failed].Message}");
            }

            await site.PauseAsync(RestoreSite.Backoff / 4).ConfigureAwait(false);
        }
    }

    public async Task RequireUnchangedAsync()
    {
        if (!await IsUnchangedAsync().ConfigureAwait(false))
        {
            throw Changed();
        }
    }

    public Task ReleaseAsync() => site.Present.AlterAsync([ConfigAlteration.Delete(MirrorSetting.Key)], CancellationToken.None, AsHeld);

    public async Task DeleteAsync() =>
        (await site.Admin.DeleteTopicsAsync([topic.Topic.Id], new CallOptions { Condition = AsHeld }).ConfigureAwait(false)).EnsureSuccess();

    /// <summary>Releases the topic after a failure, unless another run now relies on its mark.</summary>
    public async Task GiveUpAsync()
    {
        try
        {
            if (_hasMarked && await IsUnchangedAsync().ConfigureAwait(false))
            {
                await ReleaseAsync().ConfigureAwait(false);
            }
        }
        catch (KafkaException failure)
        {
            site.Run.Context.Error.WriteLine(
                $"{site.Name} may still refuse producers. {failure.Message} {RestoreText.Remedy(site.Name)}");
        }
    }

    private ToolException Changed() => new($"Another command has changed {site.Name} meanwhile, so this one has stopped. "
        + $"When the other has ended, check the result with barnabas undo {site.Name} --dry-run.");

    /// <summary>A broker that lags may still report the earlier mark.</summary>
    private async Task<bool> IsUnchangedAsync()
    {
        RestoreMark? now = await site.Present.MarkAsync().ConfigureAwait(false);
        return (now == Mark || now == topic.Mark) && await site.Present.IdAsync().ConfigureAwait(false) == topic.Topic.Id;
    }
}
