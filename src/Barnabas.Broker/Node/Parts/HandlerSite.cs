using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;

namespace Barnabas.Broker.Parts;

/// <summary>The kind of listener that handlers are created for.</summary>
/// <param name="IsOfController">False for the broker's listeners.</param>
/// <param name="Controller">Decides on changes. Brokers forward them to the active controller; a controller decides itself, or rejects them.</param>
/// <param name="Table">Returns all handlers of these listeners, once they exist.</param>
internal sealed record HandlerSite(bool IsOfController, IClusterController Controller, Func<HandlerTable> Table);
