using Barnabas.Broker.Background;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Background;

/// <summary>The owner of background work for a class that is tested without its part.</summary>
internal static class TestTasks
{
    public static NodeTasks On(TimeProvider time, ILogger? logger = null) => new(Threads.System, time, logger ?? NullLogger.Instance);
}
