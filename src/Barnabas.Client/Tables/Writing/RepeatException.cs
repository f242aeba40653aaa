namespace Barnabas.Client.Tables.Writing;

/// <summary>Ends a transaction that a table cannot serve. The service repeats the batch, and the attempt counts as no failure.</summary>
/// <param name="reason">A clause.</param>
internal sealed class RepeatException(string reason) : Exception($"The batch is handled again, because {reason}.");
