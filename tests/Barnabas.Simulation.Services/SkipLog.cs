using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Simulation.Services;

/// <summary>Passes the skips that a process logs to the ledger, and its warnings to the trace.</summary>
internal sealed class SkipLog(World world, string process, Func<bool> isAlive, string category = "") : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => new SkipLog(world, process, isAlive, categoryName.Split('.')[^1]);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
        // It owns nothing.
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <summary>A broker warns of dropped jobs once a minute, and logs the others at a lower level.</summary>
    public bool IsEnabled(LogLevel logLevel) => (logLevel >= LogLevel.Warning || category == "GiveUps") && isAlive();

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (!IsEnabled(logLevel))
        {
            return;
        }

        world.Trace($"{process} {category}: {formatter(state, exception)} {exception?.Message}");
        if (category == "GiveUps" && Field("Outcome") == "dropped")
        {
            world.Ledger.OnSkipped(Field("Group"), Field("Partition"), Number(Field("Offset")), Number(Field("Count")));
        }
        else if (eventId.Name == "Skipped" && Field("Offsets").Split(["@", ".."], StringSplitOptions.None) is [var partition, var first, ..])
        {
            // A service logs under its name, which is that of its group here.
            world.Ledger.OnSkipped(category, partition, Number(first), Number(Field("Count")));
        }

        string Field(string name) => $"{((IEnumerable<KeyValuePair<string, object?>>)state!).First(field => field.Key == name).Value}";
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
