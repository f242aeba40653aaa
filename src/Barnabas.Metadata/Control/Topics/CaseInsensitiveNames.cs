using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>The topic names that are taken on a file system that ignores case. For one CreateTopics request.</summary>
/// <param name="topics">The existing topics.</param>
/// <param name="isReserved">Whether Windows reserves the directory names of a topic.</param>
internal sealed class CaseInsensitiveNames(TopicsImage topics, Func<string, bool> isReserved)
{
    /// <summary>Includes the internal topics, because they are created on first use and no topic may collide with them then.</summary>
    private readonly HashSet<string> _taken = new(
        [TopicName.ClusterMetadata, TopicName.ConsumerOffsets, TopicName.TransactionState, TopicName.ShareGroupState, .. topics.ByName.Keys],
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Why a new topic cannot have this name, worded for clients, or null if it can.</summary>
    public string? Error(string name)
    {
        if (isReserved(name))
        {
            return $"Topic name is invalid: Windows reserves file names that begin with '{name[..(name.IndexOf('.') + 1)]}' for a device. Choose another name.";
        }

        return _taken.TryGetValue(name, out string? other) && other != name && !TopicName.IsInternal(name)
            ? $"Topic '{name}' collides with topic '{other}', because the file system of the log directories ignores case. Choose another name."
            : null;
    }

    public void Add(string name) => _taken.Add(name);
}
