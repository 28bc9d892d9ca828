using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of the repository that a stack follows.</summary>
public static class SourceActions
{
    public static UserAction Follow(string stack, PutSourceRequest source)
    {
        var (settings, credentials) = (source.Settings, source.Credentials);
        var selection = Format(
            $"{Option("--ref", settings.Ref)}{Option("-f", settings.Files ?? [])}{Option("--env-file", settings.EnvFiles ?? [])}{Option("--profile", settings.Profiles ?? [])}"
        );
        var access = Format(
            $"{Flag("--git-key-file FILE", credentials?.SshKey is not null)}{Option("--git-host-key", source.HostKey)}{Flag("--git-token-file FILE", credentials?.Token is not null)}{Flag("--status-token-file FILE", credentials?.StatusToken is not null)}"
        );
        return new(
            "Deploy and follow",
            $"Deploy {stack} from {settings.Url}",
            $"gantry deploy {stack:NAME} --git {settings.Url:URL}{Verbatim(selection + access)}",
            () => SourceApi.Put.Bind(stack, source)
        )
        {
            Needs = null,
            AlwaysAsks = true,
        };
    }

    public static UserAction Sync(string stack) => Create(stack, "Deploy newest commit", "sync", SourceApi.Sync);

    public static UserAction Rebuild(string stack) =>
        new("Build again", $"Build again: {stack}", $"gantry source sync {stack} --rebuild", () =>
            SourceApi.Sync.Bind(stack).WithQuery("rebuild", true)
        )
        {
            Stack = stack,
        };

    public static UserAction Pause(string stack) => Create(stack, "Pause following", "pause", SourceApi.Pause);

    public static UserAction Resume(string stack) => Create(stack, "Resume following", "resume", SourceApi.Resume);

    public static UserAction Remove(string stack) => Create(stack, "Stop following", "rm", SourceApi.Remove);

    public static UserAction SetPreviews(string stack, string branches, string domain) =>
        new(
            "Save",
            $"Give branches of {stack} previews",
            $"gantry source update {stack} --previews {branches:PATTERN} --preview-domain {domain:DOMAIN}",
            () => SourceApi.Update.Bind(stack, new() { Previews = branches, PreviewDomain = domain })
        )
        {
            Stack = stack,
            Needs = Role.Operator,
        };

    public static UserAction TurnPreviewsOff(string stack) =>
        new("Turn off", $"Turn off the previews of {stack}", $"gantry source update {stack} --previews ''", () =>
            SourceApi.Update.Bind(stack, new() { Previews = "" })
        )
        {
            Stack = stack,
        };

    private static UserAction Create<T>(string stack, string verb, string subcommand, ApiRoute<T> route) =>
        new(verb, $"{verb}: {stack}", $"gantry source {subcommand} {stack}", () => route.Bind(stack)) { Stack = stack };
}
