using Barnabas.Broker.Requests;

namespace Barnabas.Broker.Controllers;

/// <summary>Lets handlers that know only the public interface of the controller act for their client. Stateless.</summary>
internal static class OnBehalf
{
    /// <inheritdoc cref="IClusterController.For"/>
    public static IActiveController For(this IActiveController controller, RequestContext client) => (controller as IClusterController)?.For(client) ?? controller;
}
