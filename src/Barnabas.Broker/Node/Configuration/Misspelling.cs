namespace Barnabas.Broker.Configuration;

/// <summary>A line of a node's settings that was meant for another key, and has no effect. Immutable.</summary>
/// <param name="Key">As it was typed.</param>
/// <param name="Meant">The keys that take the same value; none if the value has to be converted, or belongs to a topic or a group.</param>
/// <param name="Error">What to tell the user.</param>
/// <param name="Matters">Whether the right spelling would change the node's effective settings.</param>
internal sealed record Misspelling(string Key, string[] Meant, string Error, bool Matters);
