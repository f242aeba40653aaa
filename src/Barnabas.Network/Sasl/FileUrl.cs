namespace Barnabas.Network.Sasl;

/// <summary>Reads <c>file:</c> URLs, which Java also writes with a single slash.</summary>
internal static class FileUrl
{
    private const string Scheme = "file:";

    /// <summary>Returns null if the text is not such a URL.</summary>
    public static string? PathOf(string url) => !url.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? null
        : Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) ? parsed.LocalPath
        : Uri.UnescapeDataString(url[Scheme.Length..]);
}
