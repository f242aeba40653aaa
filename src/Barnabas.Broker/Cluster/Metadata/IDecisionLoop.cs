using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Metadata;

/// <summary>Runs the decisions of a <see cref="Controller"/> one at a time, and stores their records. Thread-safe.</summary>
internal interface IDecisionLoop
{
    /// <summary>The latest published metadata.</summary>
    MetadataImage Image { get; }

    /// <summary>Completes when the decision is stored and published.</summary>
    Task<TReply> SubmitAsync<TReply>(Func<Controller, ControllerContext, ControllerResult<TReply>> decide);
}
