namespace Barnabas.Client.Outbox.Relaying;

/// <summary>Another instance has taken over the outbox.</summary>
internal sealed class LeaseLostException() : Exception("Another instance has taken over the outbox.");
