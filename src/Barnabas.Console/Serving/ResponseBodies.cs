using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Memory;
using Microsoft.AspNetCore.Http;

namespace Barnabas.WebConsole.Serving;

/// <summary>Writes responses that may be large, and counts them in the memory budget until they are read. Stateless.</summary>
internal static class ResponseBodies
{
    /// <exception cref="MemoryLimitException">There is no room. Nothing has been sent.</exception>
    public static async Task WriteInPiecesAsync(this HttpResponse response, ReadOnlyMemory<byte> body)
    {
        using MemoryLease lease = HttpTransfer.Of(response.HttpContext).OpenLease();
        int bytes = MemoryMarshal.TryGetArray(body, out ArraySegment<byte> part) ? part.Array!.Length : body.Length;

        // Deleting must always work, and cannot be repeated.
        if (HttpMethods.IsDelete(response.HttpContext.Request.Method))
        {
            lease.ForceGrow(bytes);
        }
        else if (body.Length > HttpTransfer.PieceBytes)
        {
            lease.Grow(bytes);
        }

        await response.Body.WriteAsync(body);
    }

    /// <inheritdoc cref="WriteInPiecesAsync"/>
    public static async Task WriteJsonAsync(this HttpResponse response, object answer)
    {
        using LeasedStream json = response.ToJson(answer);
        await response.Body.WriteAsync(json.Written, response.HttpContext.RequestAborted);
    }

    /// <summary>Streaming the JSON would keep the answer's objects for a slow client, and nothing would know their size.</summary>
    /// <exception cref="MemoryLimitException">There is no room.</exception>
    public static LeasedStream ToJson(this HttpResponse response, object answer)
    {
        var json = new LeasedStream(HttpTransfer.Of(response.HttpContext).OpenLease());
        try
        {
            JsonSerializer.Serialize(json, answer, ApiJson.Of<object>(ApiJson.Strict));
            return json;
        }
        catch
        {
            json.Dispose();
            throw;
        }
    }
}
