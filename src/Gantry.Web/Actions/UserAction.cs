using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Users;

namespace Gantry.Web.Actions;

/// <summary>A change that a button or a form offers. What it would do is for the server to say.</summary>
/// <param name="Verb">The text of its button: <c>Remove</c>.</param>
/// <param name="Title">Names it wherever it is shown: <c>Remove shop</c>.</param>
/// <param name="Command">The same change on the command line; null if there is none.</param>
/// <param name="CreateRequest">Called when the user acts. The first use of a type of body takes a browser milliseconds.</param>
public sealed record UserAction(string Verb, string Title, CommandLine? Command, Func<ApiRequest> CreateRequest)
{
    /// <summary>The role without which it is not offered; null if anyone may use it.</summary>
    public Role? Needs { get; init; } = Role.Deployer;

    /// <summary>The stack in which that role is enough; null for the whole cluster.</summary>
    public string? Stack { get; init; }

    /// <summary>Where the user must commit a change of the compose file; null if it can be deployed from here.</summary>
    public string? Repository { get; init; }

    /// <summary>The review that the page shows already, so that it need not be asked again; null if there is none.</summary>
    public ChangeReview? ShownReview { get; init; }

    /// <summary>Shows the review even of a harmless change, because the user has not seen the files that it deploys.</summary>
    public bool AlwaysAsks { get; init; }

    /// <summary>Whether its button has the colour of a deletion.</summary>
    public bool Removes => Verb is "Remove" or "Delete" or "Revoke";

    public static UserAction FromNextStep(NextAction step, string? command) =>
        new(step.Label, step.Label, command is null ? null : CommandLine.Verbatim(command), () =>
            new ApiRequest<NoContent>(new HttpMethod(step.Method!), step.Path)
            {
                Body = step.Body is null ? null : System.Text.Encoding.UTF8.GetBytes(step.Body),
            }
        )
        {
            Needs = null,
        };
}
