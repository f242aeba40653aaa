using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Serving;

/// <summary>Repeats a call for as long as its client listens, and sends each response that differs from the last as a server-sent event. Thread-safe.</summary>
internal sealed class EventStreams(TimeProvider time)
{
    /// <summary>Leaves most of the port's connections to other calls, scrapes and health checks.</summary>
    public const int MaxAtOnce = 100;

    private const string MediaType = "text/event-stream";

    private readonly SemaphoreSlim _places = new(MaxAtOnce);

    /// <summary>Returns false at once if the client wants no stream, or there are too many. A stream ends only by an exception.</summary>
    public async Task<bool> TryServeAsync(HttpContext http, TimeSpan interval, Func<Task<object>> ask)
    {
        if (!http.Request.Headers.Accept.ToString().Contains(MediaType, StringComparison.OrdinalIgnoreCase) || !_places.Wait(0))
        {
            return false;
        }

        try
        {
            http.Response.ContentType = MediaType;
            // Otherwise nginx holds events back until its buffer is full.
            http.Response.Headers["X-Accel-Buffering"] = "no";
            int sent = await SendAsync(http, "message", await ask());
            while (true)
            {
                await Task.Delay(interval, time, http.RequestAborted);
                object answer = await ask();
                if (Fingerprint(http.Response, answer) != sent)
                {
                    sent = await SendAsync(http, "message", answer);
                }
                else
                {
                    // An empty comment tells the client that the node is alive.
                    await http.Response.WriteAsync(":\n\n", http.RequestAborted);
                }
            }
        }
        finally
        {
            _places.Release();
        }
    }

    public static bool HasBegun(HttpResponse response) => response is { HasStarted: true, ContentType: MediaType };

    /// <summary>Unlike .NET's SseFormatter, never holds a whole event in memory. JSON escapes line breaks, so the data is one line.</summary>
    /// <returns>The fingerprint of the data.</returns>
    public static async Task<int> SendAsync(HttpContext http, string type, object data)
    {
        using var json = http.Response.ToJson(data);
        await http.Response.WriteAsync($"event: {type}\ndata: ", http.RequestAborted);
        await http.Response.Body.WriteAsync(json.Written, http.RequestAborted);
        await http.Response.WriteAsync("\n\n", http.RequestAborted);
        return Fingerprint(json.Written.Span);
    }

    /// <summary>A hash of the JSON, so that a change can be detected without keeping it.</summary>
    private static int Fingerprint(HttpResponse response, object answer)
    {
        using var json = response.ToJson(answer);
        return Fingerprint(json.Written.Span);
    }

    private static int Fingerprint(ReadOnlySpan<byte> json)
    {
        var hash = new HashCode();
        hash.AddBytes(json);
        return hash.ToHashCode();
    }
}
