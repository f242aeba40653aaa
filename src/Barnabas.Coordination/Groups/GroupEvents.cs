using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups;

/// <summary>Logs the events of groups, and passes them to an observer regardless of the log level. Thread-safe if the observer is.</summary>
internal sealed partial class GroupEvents(ILogger logger, Action<GroupEvent>? observer)
{
    /// <summary>For routine messages, which are not events.</summary>
    public ILogger Logger => logger;

    public void Report(GroupEvent happened)
    {
        if (logger.IsEnabled(happened.Level))
        {
            Log(logger, happened.Level, happened.Group, happened.Text);
        }

        observer?.Invoke(happened);
    }

    [LoggerMessage(Message = "Group {Group}: {Text}")]
    private static partial void Log(ILogger logger, LogLevel level, string group, string text);
}
