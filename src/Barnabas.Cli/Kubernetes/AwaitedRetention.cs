using Barnabas.Metadata.Images;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// Finds the topics whose declared retention the cluster has not applied. A pod can have a release's defaults before that
/// release's topic settings, and must not delete such a topic's records by those defaults. Nor may it apply its default
/// cleanup policy to settings that are meant for another. Owned by the metadata loop, except for <see cref="Revision"/>.
/// </summary>
/// <param name="started">The release with which this pod has started.</param>
/// <param name="readRelease">Returns the release that is mounted now.</param>
/// <param name="logger">Is told what waits.</param>
internal sealed partial class AwaitedRetention(Release started, Func<string> readRelease, ILogger logger)
{
    private ConfigurationsImage? _checked;
    private HashSet<string> _topics = [];

    /// <summary>
    /// The topics that waited while the mounted release had the defaults with which this pod runs. Null before the first check.
    /// </summary>
    private HashSet<string>? _topicsOfOwnDefaults;
    private bool _hasOtherPolicy;
    private string? _failure;
    private int _revision;
    private int _checkedRevision;

    /// <summary>The release for which topics wait, or null if none does.</summary>
    private string? _awaited;

    /// <summary>
    /// Counts how often the mounted release has changed while topics were waiting. A container can start before the kubelet
    /// has updated its files, and then waits for a release that the cluster has left behind.
    /// </summary>
    public int Revision()
    {
        if (Volatile.Read(ref _awaited) is { } awaited && IsReplaced(awaited) && Interlocked.CompareExchange(ref _awaited, null, awaited) == awaited)
        {
            Interlocked.Increment(ref _revision);
        }

        return Volatile.Read(ref _revision);
    }

    public bool Includes(string topic, MetadataImage image)
    {
        int revision = Volatile.Read(ref _revision);
        if (!ReferenceEquals(_checked, image.Configurations) || _checkedRevision != revision)
        {
            _checked = image.Configurations;
            _checkedRevision = revision;
            Update(image);
        }

        return _topics.Contains(topic) || (_hasOtherPolicy && RolloutRetention.InheritsPolicy(image.Configurations.OfTopic(topic)));
    }

    private bool IsReplaced(string release)
    {
        try
        {
            return readRelease() != release;
        }
        catch (Exception failure) when (failure is ToolException or IOException)
        {
            // The check that follows logs the failure, and keeps the topics waiting.
            return true;
        }
    }

    private void Update(MetadataImage image)
    {
        try
        {
            AppliedDeclarations applied = AppliedDeclarations.Read(Declarations.ClusterSettingsOf(image));
            bool hasOtherPolicy = applied.DefaultPolicy is { } policy && policy != RolloutRetention.DefaultPolicyOf(started);
            if (hasOtherPolicy && !_hasOtherPolicy)
            {
                LogPolicyChanges(logger);
            }

            _hasOtherPolicy = hasOtherPolicy;
            string release = readRelease();
            HashSet<string> topics = Find(image, applied, release);

            // After a rollback, this pod applies the defaults of the abandoned release until it restarts.
            if (Release.AsText(Release.Parse(release).Config).ToHashSet().SetEquals(Release.AsText(started.Config)))
            {
                _topicsOfOwnDefaults = [.. topics];
            }

            // The rollback may have come while the node was starting.
            _topicsOfOwnDefaults ??= FindDiffering(image, applied, started);
            topics.UnionWith(_topicsOfOwnDefaults);
            Volatile.Write(ref _awaited, topics.Count > 0 ? release : null);
            _failure = null;
            foreach (string topic in topics.Except(_topics))
            {
                LogPaused(logger, topic);
            }

            _topics = topics;
        }
        catch (Exception failure) when (failure is ToolException or IOException or InvalidDataException)
        {
            // No release is empty, so waiting topics are checked again.
            Volatile.Write(ref _awaited, _topics.Count > 0 ? "" : null);
            if (_failure != failure.Message)
            {
                _failure = failure.Message;
                LogUnknown(logger, failure.Message);
            }
        }
    }

    private static HashSet<string> Find(MetadataImage image, AppliedDeclarations applied, string text)
    {
        HashSet<string> differing = FindDiffering(image, applied, Release.Parse(text));

        // A setting that differs after the cluster accepted the release is a stand-in, or was changed by hand.
        return applied.Hash == Release.HashOf(text) ? [.. differing.Where(applied.MayHaveRefused)] : differing;
    }

    private static HashSet<string> FindDiffering(MetadataImage image, AppliedDeclarations applied, Release release)
    {
        var earlierKeys = applied.Settings.ToLookup(static setting => setting.Subject, static setting => setting.Key);
        return
        [
            .. from topic in release.Topics
               where image.Topics.Find(topic.Name) is not null
               let declared = topic.Settings()
               from key in declared.Keys.Concat(earlierKeys[topic.Name]).Where(RolloutRetention.DecidesDeletion)
               where image.Configurations.OfTopic(topic.Name).GetValueOrDefault(key) != declared.GetValueOrDefault(key)
               select topic.Name,
        ];
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Retention and compaction of the topic {Topic} wait until the cluster has accepted the topic's declared settings.")]
    private static partial void LogPaused(ILogger logger, string topic);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "log.cleanup.policy is changing. Retention and compaction of the topics that inherit it wait until every pod has "
            + "restarted and the cluster has accepted the declared retention settings.")]
    private static partial void LogPolicyChanges(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not check whether all topics have their declared retention: {Reason}")]
    private static partial void LogUnknown(ILogger logger, string reason);
}
