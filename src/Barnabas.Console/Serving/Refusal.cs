using System.Net;

namespace Barnabas.WebConsole.Serving;

/// <summary>Ends a request with a status and a message for the user.</summary>
internal sealed class Refusal(string message, HttpStatusCode status = HttpStatusCode.BadRequest) : Exception(message)
{
    public HttpStatusCode Status => status;
}
