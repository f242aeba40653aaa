namespace Barnabas.Metadata.Images;

public sealed partial class ClusterDelta
{
    public IReadOnlyDictionary<int, ControllerRegistration> ChangedControllers =>
        new SortedDictionary<int, ControllerRegistration>(_controllers.Values.OfType<ControllerRegistration>().ToDictionary(static node => node.Id));
}
