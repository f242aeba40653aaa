namespace Barnabas.ObjectStores;

/// <summary>
/// Runs the clock of an <see cref="Attempt"/> during its requests. A second attempt gets a new connection, because whatever
/// has cut one connection of the pool has usually cut the others too. Owns both handlers. Thread-safe.
/// </summary>
internal sealed class AttemptHandler(HttpMessageHandler pooled, HttpMessageHandler unpooled) : HttpMessageHandler
{
    private readonly HttpMessageInvoker _pooled = new(pooled);
    private readonly HttpMessageInvoker _unpooled = new(unpooled);

    /// <summary>The URL of the latest request, which only the SDK knows beforehand. It may hold a secret.</summary>
    public Uri? LastUrl { get; private set; }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        LastUrl = request.RequestUri;
        Attempt? attempt = Attempt.Current;
        HttpMessageInvoker connections = attempt is { IsRetry: true } ? _unpooled : _pooled;
        HttpResponseMessage? response = null;
        attempt?.SetRunning(true);
        try
        {
            response = await connections.SendAsync(request, cancellationToken).ConfigureAwait(false);
            return response;
        }
        finally
        {
            // An object's body follows a success, and the SDK's backoff a failure.
            attempt?.SetRunning(response is { IsSuccessStatusCode: true });
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _pooled.Dispose();
            _unpooled.Dispose();
        }

        base.Dispose(disposing);
    }
}
