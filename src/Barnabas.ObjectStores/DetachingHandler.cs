namespace Barnabas.ObjectStores;

/// <summary>
/// Keeps the SDKs off the thread that polls the sockets, on which the executable completes all their operations. Amazon's SDK
/// parses a response with blocking reads. On that thread it would wait for itself, and every connection of the process with it.
/// So an SDK gets each response on the thread pool, and with its whole body unless that is an object. Thread-safe.
/// </summary>
internal sealed class DetachingHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>A full page of a listing has a third of this at most.</summary>
    private const int MaxBufferedBytes = 32 << 20;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage? response = null;
        try
        {
            response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (!IsObject(request, response))
            {
                await response.Content.LoadIntoBufferAsync(MaxBufferedBytes, cancellationToken).ConfigureAwait(false);
            }

            if (!response.IsSuccessStatusCode)
            {
                await EchoedSecrets.HideAsync(request, response, cancellationToken).ConfigureAwait(false);
            }

            return response;
        }
        catch
        {
            response?.Dispose();
            throw;
        }
        finally
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    /// <summary><see cref="CloudStore"/> reads those itself. The response to HEAD has the object's length, but no body.</summary>
    private static bool IsObject(HttpRequestMessage request, HttpResponseMessage response) => request.Method == HttpMethod.Head
        || (request.Method == HttpMethod.Get && response.IsSuccessStatusCode && response.Headers.NonValidated.Contains("ETag"));
}
