using System.CommandLine;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Cli.Commands.Delivery.Sources;

/// <summary>The options of <c>gantry deploy</c> and <c>gantry source update</c> for a git repository.</summary>
internal sealed class GitOptions
{
    private readonly Option<string?> _ref = TextOption.Create(
        "--ref",
        "Branch or tag of the git repository (default: the default branch)",
        "NAME"
    );
    private readonly Option<string?> _interval = TextOption.Create(
        "--interval",
        "Time between two polls of the git repository (default 1m)",
        "DURATION"
    );
    private readonly Option<string?> _imageTimeout = TextOption.Create(
        "--image-timeout",
        "How long a new commit waits for its images; 0s deploys it at once (default 30m)",
        "DURATION"
    );
    private readonly Option<string?> _token = TextOption.Create(
        "--git-token-file",
        "File with an access token for an HTTPS URL; - reads standard input",
        "FILE"
    );
    private readonly Option<string?> _key = TextOption.Create(
        "--git-key-file",
        "File with the private key for an SSH URL",
        "FILE"
    );
    private readonly Option<string?> _hostKey = TextOption.Create(
        "--git-host-key",
        "Fingerprint of the host key of the SSH server",
        "SHA256:…"
    );
    private readonly Option<string?> _statusToken = TextOption.Create(
        "--status-token-file",
        "File with a token to post the status of each commit to GitHub, GitLab, Gitea or Forgejo",
        "FILE"
    );
    private readonly Option<string[]> _allow = new("--allow")
    {
        Description =
            "Allow rule for the git repository, which otherwise has the rights of a deployer; can be repeated",
        HelpName = "FIELD=VALUE",
    };

    public Option<string?> Url { get; } =
        TextOption.Create(
            "--git",
            "Deploy from this git repository, and then each new commit. Paths are relative to its root",
            "URL"
        );

    public Option[] All => [Url, .. Settings];

    /// <summary>The options that can be changed for a repository.</summary>
    public Option[] Settings => [_ref, _interval, _imageTimeout, _token, _key, _hostKey, _statusToken, _allow];

    /// <param name="settings">What the options of every deploy have set.</param>
    public async Task<PutSourceRequest> CreateRequestAsync(
        CommandContext context,
        GitSettings settings,
        CancellationToken ct
    )
    {
        var given = await CreateUpdateAsync(context, ct);
        return new PutSourceRequest(
            settings with
            {
                Ref = given.Ref,
                Interval = given.Interval,
                ImageTimeout = given.ImageTimeout,
                AllowRules = given.AllowAdd,
            },
            given.Credentials,
            given.HostKey
        );
    }

    /// <summary>Returns the <see cref="Settings"/> that were given.</summary>
    public async Task<UpdateSourceRequest> CreateUpdateAsync(CommandContext context, CancellationToken ct)
    {
        var credentials = new GitCredentials(await ReadAsync(_token), await ReadAsync(_key))
        {
            StatusToken = await ReadStatusTokenAsync(),
        };
        return new UpdateSourceRequest
        {
            Ref = context.Get(_ref),
            Interval = ParseDuration(_interval),
            ImageTimeout = ParseDuration(_imageTimeout),
            AllowAdd = context.GetAll(_allow),
            Credentials = credentials == new GitCredentials() ? null : credentials,
            HostKey = context.Get(_hostKey),
        };

        TimeSpan? ParseDuration(Option<string?> option) =>
            context.Get(option) is { } text ? TimeOptionParser.Parse(option.Name, text) : null;

        // An empty path turns the statuses off. An empty file is a mistake.
        async Task<string?> ReadStatusTokenAsync()
        {
            if (context.Get(_statusToken) is "")
                return "";
            var token = await ReadAsync(_statusToken);
            return token is ""
                ? throw CliException.CreateUsageError($"The file of {_statusToken.Name} is empty.")
                : token;
        }

        async Task<string?> ReadAsync(Option<string?> file) =>
            context.Get(file) is { } path
                ? Encoding.UTF8.GetString(await InputFile.ReadAsync(context, path, ct)).Trim()
                : null;
    }

    /// <param name="localOnly">The options that need the files of this machine.</param>
    /// <exception cref="CliException">An option would have no effect.</exception>
    public void CheckCombination(CommandContext context, IEnumerable<Option> localOnly)
    {
        var isGit = context.IsGiven(Url);
        if ((isGit ? localOnly : All).FirstOrDefault(context.IsGiven) is { } option)
            throw CliException.CreateUsageError($"{option.Name} {(isGit ? "cannot be used with" : "needs")} --git.");
    }
}
