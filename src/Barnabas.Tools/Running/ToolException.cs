namespace Barnabas.Tools.Running;

/// <summary>A tool cannot do what it was asked to. The message says in one sentence why, and what to do about it.</summary>
internal sealed class ToolException(string message, Exception? inner = null) : Exception(message, inner)
{
    public ToolException(IReadOnlyList<string> lines, Exception? inner = null)
        : this(string.Join('\n', lines), inner) => Lines = lines;

    /// <summary>The lines of the message. A line break within one of them is printed escaped.</summary>
    public IReadOnlyList<string> Lines { get; } = [message];
}
