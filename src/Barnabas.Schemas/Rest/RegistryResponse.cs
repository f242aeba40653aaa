namespace Barnabas.Schemas.Rest;

/// <summary>The answer to a <see cref="RegistryRequest"/>.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Body">JSON in UTF-8.</param>
internal sealed record RegistryResponse(int Status, ReadOnlyMemory<byte> Body)
{
    /// <summary>The URL of the request, if the response came over HTTP. Errors use it to name a proxy.</summary>
    public Uri? Url { get; init; }
}
