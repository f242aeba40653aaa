namespace Barnabas.Operations;

/// <summary>An operation cannot do what it was asked to. The message tells the user why, and what to do about it.</summary>
internal class OperationException(string message, Exception? inner = null) : Exception(message, inner)
{
    public OperationException(IReadOnlyList<string> lines, Exception? inner = null)
        : this(string.Join('\n', lines), inner) => Lines = lines;

    /// <summary>The lines of the message. A line break within one of them is printed escaped.</summary>
    public IReadOnlyList<string> Lines { get; } = [message];

    /// <summary>Whether the cause is the present state of the cluster, and not the input.</summary>
    public bool IsConflict { get; init; }
}
