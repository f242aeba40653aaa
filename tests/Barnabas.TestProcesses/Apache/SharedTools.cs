namespace Barnabas.Tests.Processes;

/// <summary>A <see cref="ToolSession"/> for the tests of a class, which run one after the other, and for each version; started by the first that needs it.</summary>
public sealed class SharedTools : IAsyncDisposable
{
    private readonly Dictionary<string, ToolSession> _sessions = [];

    public async Task<ToolResult> RunAsync(string tool, string arguments, string input = "", string version = "4.3")
    {
        ApacheKafka.Require(version);
        if (!_sessions.TryGetValue(version, out ToolSession? session))
        {
            _sessions[version] = session = await ToolSession.StartAsync(version);
        }

        return await session.RunAsync(tool, arguments, input);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ToolSession session in _sessions.Values)
        {
            await session.DisposeAsync();
        }
    }
}
