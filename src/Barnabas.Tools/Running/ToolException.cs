using Barnabas.Operations;

namespace Barnabas.Tools.Running;

/// <summary>A tool cannot do what it was asked to. The message says in one sentence why, and what to do about it.</summary>
internal sealed class ToolException : OperationException
{
    public ToolException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }

    public ToolException(IReadOnlyList<string> lines, Exception? inner = null)
        : base(lines, inner)
    {
    }
}
