using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>Delays the markers that a broker gets from others. Otherwise hardly any point falls between those of a commit.</summary>
internal sealed class SlowMarkers(IApiHandler real, Process process, Func<TimeSpan> delay) : IApiHandler
{
    public ApiKey Key => real.Key;

    public short LowestVersion => real.LowestVersion;

    public short HighestVersion => real.HighestVersion;

    public async ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        if (delay() > TimeSpan.Zero)
        {
            await Task.Delay(delay(), new SimulatedTime(process));
        }

        return await real.HandleAsync(context, body);
    }
}
