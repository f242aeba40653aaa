using Barnabas.Metadata.Control;
using Barnabas.Metadata.Records;

namespace Barnabas.Broker.Metadata;

/// <summary>A decision for the controller to make. Owned by the loop from submission to completion.</summary>
internal abstract class ControllerWork
{
    /// <summary>Lets the controller decide, and returns the records to append.</summary>
    public abstract IReadOnlyList<VersionedRecord> Decide(Controller controller, ControllerContext context);

    /// <summary>Whether the records must be in one batch. Known once it has decided.</summary>
    public virtual bool IsAtomic => true;

    /// <summary>Called when the records are committed and published.</summary>
    public abstract void Complete();

    public abstract void Fail(Exception exception);
}
