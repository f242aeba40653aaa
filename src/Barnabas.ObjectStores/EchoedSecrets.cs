using System.Text;

namespace Barnabas.ObjectStores;

/// <summary>
/// The text of an error response goes to the log, and a server or proxy may quote the request in it. Only the request knows the
/// credentials, because the SDKs find and renew them by themselves. Stateless.
/// </summary>
internal static class EchoedSecrets
{
    private const string Signature = "sig=";

    public static async Task HideAsync(HttpRequestMessage request, HttpResponseMessage response, CancellationToken cancellation)
    {
        if (request.Method == HttpMethod.Head)
        {
            return;
        }

        using HttpContent original = response.Content;

        // Latin-1 keeps all other bytes as they are.
        string text = Encoding.Latin1.GetString(await original.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        foreach (string secret in SecretsOf(request).Where(static secret => secret.Length > 0))
        {
            text = text.Replace(secret, "[hidden]", StringComparison.OrdinalIgnoreCase);
        }

        response.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(text));
        response.Content.Headers.ContentType = original.Headers.ContentType;
        response.Content.Headers.ContentLength = text.Length;
    }

    private static IEnumerable<string> SecretsOf(HttpRequestMessage request)
    {
        foreach (string name in new[] { "Authorization", "x-amz-security-token" })
        {
            if (request.Headers.NonValidated.TryGetValues(name, out var values))
            {
                // The signature or the token comes last, after words such as Bearer.
                yield return values.ToString().Split(' ')[^1];
            }
        }

        foreach (string parameter in request.RequestUri!.Query.Split('?', '&'))
        {
            if (parameter.StartsWith(Signature, StringComparison.Ordinal))
            {
                yield return parameter[Signature.Length..];
                yield return Uri.UnescapeDataString(parameter[Signature.Length..]);
            }
        }
    }
}
