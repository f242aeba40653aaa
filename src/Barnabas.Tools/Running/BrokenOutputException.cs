namespace Barnabas.Tools.Running;

/// <summary>The output has no reader any more, for example because the pipe was closed.</summary>
internal sealed class BrokenOutputException() : OutputException("Nobody reads the output any more.");
