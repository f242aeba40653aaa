using System.Diagnostics;
using Barnabas.Protocol.Messages;

namespace Barnabas.LoadGenerator.Load;

/// <summary>Loops that connect, ask for the API versions as every client does, and disconnect. One run.</summary>
internal sealed class ConnectLoad(Server server, LoadScenario scenario)
{
    public async Task<LoadMeasure> RunAsync(TimeSpan time, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(time);
        long began = Stopwatch.GetTimestamp();
        var recorders = await Task.WhenAll(Enumerable.Range(0, scenario.Connections).Select(_ => LoopAsync(over.Token, cancellation)));
        return new LoadMeasure(recorders.Sum(static recorder => recorder.Ticks.Count), 0, Stopwatch.GetElapsedTime(began), recorders);
    }

    private async Task<LatencyRecorder> LoopAsync(CancellationToken over, CancellationToken cancellation)
    {
        var recorder = new LatencyRecorder();
        byte[] request = PreparedRequests.Frame(new ApiVersionsRequest(), 0);
        while (!over.IsCancellationRequested)
        {
            long began = Stopwatch.GetTimestamp();
            using var connection = new LoadConnection(bufferBytes: 1024);
            await connection.ConnectAsync(server, cancellation);
            await connection.SendAsync(request, cancellation);
            await connection.ReceiveAsync(cancellation);
            recorder.Record(began);
        }

        return recorder;
    }
}
