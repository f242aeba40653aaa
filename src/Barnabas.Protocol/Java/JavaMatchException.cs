namespace Barnabas.Protocol.Java;

/// <summary>
/// A <see cref="JavaPattern"/> could not be applied to a text. This is not a mismatch: a caller must refuse the text, and not try its next rule.
/// </summary>
internal sealed class JavaMatchException(string message) : Exception(message);
