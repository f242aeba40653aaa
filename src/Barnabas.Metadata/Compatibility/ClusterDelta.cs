namespace Barnabas.Metadata.Images;

public sealed partial class ClusterDelta
{
    public IReadOnlyDictionary<int, ControllerRegistration> ChangedControllers => _controllers;
}
