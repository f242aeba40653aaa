using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>The text of one file for <c>barnabas apply</c>. Immutable.</summary>
/// <param name="Path">Names the file in messages.</param>
/// <param name="Text">The file's content.</param>
internal sealed record ClusterSource(string Path, string Text)
{
    /// <exception cref="ToolException">The file cannot be read.</exception>
    public static ClusterSource OfFile(string path)
    {
        try
        {
            return new ClusterSource(path, TextFile.Read(path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ToolException($"Cannot read {path}: {failure.Message}", failure);
        }
    }
}
