using Barnabas.Metadata.Znodes.Formats;

namespace Barnabas.Metadata.Znodes;

/// <summary>The znodes that currently cannot be read, and why. Owned by a <see cref="ZnodeReader"/>.</summary>
internal sealed class ZnodeErrors
{
    private readonly SortedDictionary<string, string> _reasons = new(StringComparer.Ordinal);

    public IEnumerable<string> Messages => _reasons.Select(static error => $"{error.Key} in ZooKeeper cannot be read: {error.Value}");

    /// <summary>Returns null, and records why, if the znode is malformed.</summary>
    public T? Try<T>(string path, Func<T> read)
        where T : class
    {
        try
        {
            T result = read();
            _reasons.Remove(path);
            return result;
        }
        catch (Exception failure) when (ZnodeJson.IsMalformed(failure))
        {
            // The parser may quote the content.
            _reasons[path] = KafkaPaths.IsSecret(path) ? "It is not in Kafka's format." : failure.Message;
            return null;
        }
    }
}
