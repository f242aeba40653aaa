using Barnabas.Metadata.Control;
using Barnabas.Metadata.Records;
using Barnabas.Threading;

namespace Barnabas.Broker.Metadata;

/// <summary>A decision with a reply. The loop owns the decision; any thread may await the reply.</summary>
internal sealed class ControllerWork<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide, Threads threads) : ControllerWork
{
    private readonly Completion<TReply> _completion = new(threads);
    private ControllerResult<TReply>? _result;

    public Task<TReply> Reply => _completion.Task;

    public override bool IsAtomic => _result!.IsAtomic;

    public override IReadOnlyList<VersionedRecord> Decide(Controller controller, ControllerContext context)
    {
        _result = decide(controller, context);
        return _result.Records;
    }

    public override void Complete() => _completion.Complete(_result!.Reply);

    public override void Fail(Exception exception) => _completion.Fail(exception);
}
