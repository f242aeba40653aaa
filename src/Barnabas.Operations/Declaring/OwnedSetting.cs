namespace Barnabas.Operations.Declaring;

/// <summary>A setting that a file or a Helm release has declared.</summary>
/// <param name="Subject">A topic, or the entity of a quota. Empty for a cluster-wide setting.</param>
/// <param name="Key">The setting's name.</param>
/// <param name="Before">Its value before it was declared; null if it had none.</param>
/// <param name="Value">The declared value.</param>
/// <param name="Replaced">What was declared before that, which stays if the change fails.</param>
internal sealed record OwnedSetting(string Subject, string Key, string? Before, string Value, string? Replaced)
{
    /// <summary>Any other value was set by hand.</summary>
    public bool Explains(string? present) => present is not null && (present == Value || present == Replaced);
}
