using Barnabas.Metadata.Control;
using Barnabas.Metadata.Records;

namespace Barnabas.Broker.Metadata;

/// <summary>A decision that the controller loop submits on its own behalf. Both callbacks run on the loop.</summary>
/// <param name="decide">Returns the records to append.</param>
/// <param name="completed">Called when they are committed and published.</param>
/// <param name="failed">Called if they were not.</param>
internal sealed class LoopDecision(
    Func<Controller, ControllerContext, IReadOnlyList<VersionedRecord>> decide, Action completed, Action<Exception> failed) : ControllerWork
{
    public override IReadOnlyList<VersionedRecord> Decide(Controller controller, ControllerContext context) => decide(controller, context);

    public override void Complete() => completed();

    public override void Fail(Exception exception) => failed(exception);
}
