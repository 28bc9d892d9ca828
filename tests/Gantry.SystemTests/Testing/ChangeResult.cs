using System.Net;
using Gantry.Model.Api;

namespace Gantry.SystemTests.Testing;

/// <summary>The server's response to a change.</summary>
/// <param name="Change">Null if the server rejected the change.</param>
/// <param name="Problem">Null if the server accepted the change.</param>
internal sealed record ChangeResult(HttpStatusCode Status, StackChangeResponse? Change, ApiProblem? Problem)
{
    public string? ContentType { get; init; }

    public bool IsAccepted => Change is not null;
}
