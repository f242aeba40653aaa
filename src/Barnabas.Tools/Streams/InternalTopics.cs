using Barnabas.Client.Administration.Groups;
using Barnabas.Metadata;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Streams;

/// <summary>
/// Chooses the topics that a reset deletes. Nothing but its name marks a topic as internal to Kafka Streams, so these rules must never match more than
/// those of Apache Kafka's tool. Stateless.
/// </summary>
internal static class InternalTopics
{
    /// <summary>The topics to delete.</summary>
    /// <param name="application">The application id.</param>
    /// <param name="existing">The cluster's topics.</param>
    /// <param name="kept">The input and intermediate topics, whose names may look internal by chance.</param>
    /// <param name="chosen">The topics that the user wants deleted, or null for all internal ones.</param>
    /// <exception cref="ToolException">A chosen topic is not one of the application's internal topics.</exception>
    public static string[] ToDelete(string application, IEnumerable<string> existing, IEnumerable<string> kept, string[]? chosen)
    {
        string[] inferred = [.. existing.Except(kept).Where(topic => IsOf(application, topic)).Order(StringComparer.Ordinal)];
        if (chosen?.Except(inferred).FirstOrDefault() is { } other)
        {
            throw new ToolException(
                $"--internal-topics names '{other}', which is not an internal topic of {application}, so nothing was changed. "
                + "A --dry-run without --internal-topics lists the topics that can be deleted.");
        }

        return chosen ?? inferred;
    }

    /// <summary>The group with the longest id that could have named one of the application's topics, or else the application.</summary>
    public static string OwnerOf(string topic, string application, IEnumerable<string> groups) => groups
        .Where(group => group.Length > application.Length && IsOf(group, topic) && !StreamsTopicNames.Suffixes.Contains(topic[group.Length..]))
        .MaxBy(static group => group.Length) ?? application;

    /// <summary>The internal topics of a group's topology. Its members chose these names, so each must also look like one of the application's.</summary>
    public static IEnumerable<string> Of(StreamsGroupDescription group) => group.Subtopologies
        .SelectMany(static part => part.RepartitionSourceTopics.Concat(part.StateChangelogTopics))
        .Select(static topic => topic.Name)
        .Except(group.Subtopologies.SelectMany(static part => part.SourceTopics))
        .Where(topic => IsOf(group.GroupId, topic));

    private static bool IsOf(string application, string topic) =>
        topic.StartsWith(application + "-", StringComparison.Ordinal) && StreamsTopicNames.IsInternal(topic);
}
