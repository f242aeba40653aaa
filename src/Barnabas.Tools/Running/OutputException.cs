namespace Barnabas.Tools.Running;

/// <summary>The output cannot be written, for example because the disk is full. The last writes may be lost.</summary>
internal class OutputException(string message) : IOException(message);
