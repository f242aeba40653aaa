using Barnabas.Broker.Background;

namespace Barnabas.Broker.Parts;

/// <summary>
/// A part with background work. The work is cancelled before the part is disposed, and has ended before any earlier part
/// stops. Disposing the part comes in between, so it may release what the work waits for, such as connections.
/// </summary>
internal abstract class BackgroundPart(NodeTasks tasks) : NodePart
{
    public NodeTasks Tasks => tasks;
}
