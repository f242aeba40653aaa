using Barnabas.Metadata.Images;
using Barnabas.Tools.Running;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// Finds the topics whose declared retention the cluster has not applied. A pod can have a release's defaults before that
/// release's topic settings, and must not delete such a topic's records by those defaults. Owned by the metadata loop.
/// </summary>
internal sealed partial class AwaitedRetention(Func<string> readRelease, ILogger logger)
{
    private ConfigurationsImage? _checked;
    private HashSet<string> _topics = [];

    public bool Includes(string topic, MetadataImage image)
    {
        if (!ReferenceEquals(_checked, image.Configurations))
        {
            _checked = image.Configurations;
            Update(image);
        }

        return _topics.Contains(topic);
    }

    private void Update(MetadataImage image)
    {
        try
        {
            HashSet<string> topics = Find(image);
            foreach (string topic in topics.Except(_topics))
            {
                LogPaused(logger, topic);
            }

            _topics = topics;
        }
        catch (Exception failure) when (failure is ToolException or IOException or InvalidDataException)
        {
            LogUnknown(logger, failure.Message);
        }
    }

    private HashSet<string> Find(MetadataImage image)
    {
        string text = readRelease();
        HashSet<string> inheriting =
        [
            .. from topic in Release.Parse(text).Topics
               where image.Topics.Find(topic.Name) is not null
               from key in Release.AsText(topic.Config ?? []).Keys
               where RolloutRetention.DecidesDeletion(key) && !image.Configurations.OfTopic(topic.Name).ContainsKey(key)
               select topic.Name,
        ];
        if (inheriting.Count == 0)
        {
            return inheriting;
        }

        // A setting that is missing after the cluster accepted it was deleted by hand.
        AppliedDeclarations applied = AppliedDeclarations.Read(Declarations.ClusterSettingsOf(image));
        return applied.Hash == Release.HashOf(text) ? [.. inheriting.Where(applied.HasRefused)] : inheriting;
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Retention and compaction of the topic {Topic} wait until the cluster has accepted the topic's declared settings.")]
    private static partial void LogPaused(ILogger logger, string topic);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not check whether all topics have their declared retention: {Reason}")]
    private static partial void LogUnknown(ILogger logger, string reason);
}
