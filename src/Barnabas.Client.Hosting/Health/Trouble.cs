namespace Barnabas.Client.Hosting.Health;

/// <summary>Why a hosted consumer makes no progress. Immutable.</summary>
/// <param name="Description">Continues a sentence that begins with the consumer's name, such as "is paused".</param>
/// <param name="Cause">The last failure, if there is one.</param>
internal sealed record Trouble(string Description, Exception? Cause = null);
