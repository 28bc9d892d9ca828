using System.Diagnostics;
using System.Text;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Manager.Crypto;
using Gantry.Model.Services;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>
/// Runs the real git against one untrusted server: without the manager's configuration, without following redirects, and
/// with limits on time, memory and the size of files. Every failure is a <see cref="GitException"/>.
/// </summary>
/// <param name="hostKey">The only key that an SSH server may have.</param>
/// <param name="folder">Is deleted with the client.</param>
internal sealed class GitClient(
    GitUrl origin,
    GitCredentials credentials,
    string? hostKey,
    WorkFolder folder,
    TimeProvider time
) : IDisposable
{
    /// <summary>The limit for a download, and for the files of a commit.</summary>
    public const long MaxBytes = 256 << 20;

    public const string BranchPrefix = "refs/heads/";

    /// <summary>Stands for the default branch on a server that does not tell its name.</summary>
    public const string Head = "HEAD";

    private const string DefaultPrefix = $"ref: {BranchPrefix}";

    private const int MaxMemoryKibibytes = 2 << 20;
    private const int MaxErrorLength = 600;
    private const string HostAlias = "git-server";

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(20);

    private int _owners = 1;

    /// <summary>The home folder of git, and the place for its repositories.</summary>
    public WorkFolder Folder => folder;

    /// <summary>The allow rules of the source. They name the other repositories that may be read with its credentials.</summary>
    public IReadOnlyList<string> AllowRules { get; init; } = [];

    /// <summary>Returns keys of an SSH server, each as <c>ALGORITHM BASE64</c>.</summary>
    /// <param name="fingerprints">See <see cref="SshHostKey.ScanAsync"/>.</param>
    public static Task<IReadOnlyList<string>> ScanHostKeysAsync(
        GitUrl url,
        IReadOnlyList<string> fingerprints,
        TimeProvider time,
        CancellationToken ct
    ) => SshHostKey.ScanAsync(fingerprints, async types =>
        {
            var start = new ProcessStartInfo(
                FindProgram("ssh-keyscan", "openssh-client"),
                ["-T", "5", "-t", types, "-p", $"{url.Port ?? 22}", url.Host.Trim('[', ']')]
            );
            return (await ChildProcess.RunAsync(start, Stream.Null, ScanTimeout, time, ct)).Output;
        });

    /// <summary>Asks the server where a branch or a tag points, without downloading anything.</summary>
    /// <param name="name">A short or a full name; null for the default branch.</param>
    /// <returns>The full name of the ref, and the hash of its commit.</returns>
    public async Task<(string Ref, string Commit)> ResolveAsync(string? name, CancellationToken ct)
    {
        string[] refs =
            name is null ? [Head]
            : name.StartsWith("refs/", StringComparison.Ordinal) ? [name]
            : [$"refs/heads/{name}", $"refs/tags/{name}"];

        // An annotated tag lists its commit under a second name.
        var wanted = refs.Concat(refs.Select(reference => reference + "^{}"));
        string[] command = name is null ? ["ls-remote", "--symref"] : ["ls-remote", "--heads", "--tags"];
        var listed = await RunRemoteAsync(repository: null, origin, command, [.. wanted], ct);
        var lines = listed.Split('\n').Select(line => line.Split('\t')).ToList();
        var commits = lines
            .Where(words => !words[0].StartsWith("ref: ", StringComparison.Ordinal))
            .ToLookup(words => words[^1], words => words[0]);
        return Array.FindAll(refs, commits.Contains) switch
        {
            [var found] => (FindTarget(lines, found) ?? found, commits[found + "^{}"].Concat(commits[found]).First()),
            [] when name is null => throw new GitException(
                $"{origin} has no default branch. Push a commit, or name a branch with --ref."
            ),
            [] => throw new GitException($"{origin} has no branch or tag '{name}'."),
            _ => throw new GitException(
                $"{origin} has both a branch and a tag '{name}'. Choose with --ref {refs[0]} or --ref {refs[1]}."
            ),
        };
    }

    /// <returns>The full name of the branch that <paramref name="reference"/> stands for; null unless that is <see cref="Head"/>.</returns>
    private static string? FindTarget(List<string[]> lines, string reference) =>
        lines.Find(words => words[^1] == reference && words[0].StartsWith(DefaultPrefix, StringComparison.Ordinal))
            is { } line
            ? BranchPrefix + line[0][DefaultPrefix.Length..]
            : null;

    /// <returns>The commit of each branch by its short name, and the name of the default branch if the server tells it.</returns>
    public async Task<(Dictionary<string, string> Commits, string? Default)> ListBranchesAsync(CancellationToken ct)
    {
        var listed = await RunRemoteAsync(
            repository: null,
            origin,
            ["ls-remote", "--symref"],
            [Head, $"{BranchPrefix}*"],
            ct
        );
        var (commits, defaultBranch) = (new Dictionary<string, string>(), (string?)null);
        foreach (var line in listed.Split('\n'))
        {
            if (line.Split('\t') is not [var target, var name])
                continue;
            if (name == Head && target.StartsWith(DefaultPrefix, StringComparison.Ordinal))
                defaultBranch = target[DefaultPrefix.Length..];
            else if (name.StartsWith(BranchPrefix, StringComparison.Ordinal) && target.All(char.IsAsciiHexDigit))
                commits[name[BranchPrefix.Length..]] = target;
        }

        return (commits, defaultBranch);
    }

    /// <summary>Downloads one commit, if possible without its history, into a new repository. It is then <c>FETCH_HEAD</c>.</summary>
    /// <returns>The folder of the repository.</returns>
    public async Task<string> FetchAsync(GitUrl url, string revision, CancellationToken ct)
    {
        var repository = Folder.GetPath(Path.GetRandomFileName());
        await RunAsync(repository, null, ["init", "--bare", "--template="], ct);

        // Files must be exported as a checkout has them, whatever the repository's own attributes say.
        Folder.Write($"{repository}/info/attributes", "* -export-ignore -export-subst\n");
        string[] fetch = ["fetch", "--quiet", "--no-tags"];
        try
        {
            await RunRemoteAsync(repository, url, [.. fetch, "--depth=1"], [revision], ct);
        }
        catch (GitException ex) when (ex.Message.Contains("unadvertised object", StringComparison.Ordinal))
        {
            // With git's first protocol, which a stock SSH server speaks, only the tip of a branch or a tag can be requested.
            string[] all = ["refs/heads/*:refs/heads/*", "refs/tags/*:refs/tags/*"];
            await RunRemoteAsync(repository, url, fetch, all, ct);
            await RunAsync(repository, null, ["cat-file", "-t", revision], ct);
            Folder.Write($"{repository}/FETCH_HEAD", $"{revision}\n");
        }

        return repository;
    }

    /// <summary>Runs a command that needs no server, and returns its output.</summary>
    public Task<string> ReadAsync(string repository, string[] arguments, CancellationToken ct) =>
        RunAsync(repository, null, arguments, ct);

    public long MeasureBytes() =>
        new DirectoryInfo(Folder.FullPath)
            .EnumerateFiles(
                "*",
                new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }
            )
            .Sum(file => file.Length);

    /// <summary>Keeps its folder until one more call of <see cref="Dispose"/>.</summary>
    public void AddOwner() => Interlocked.Increment(ref _owners);

    public void Dispose()
    {
        if (Interlocked.Decrement(ref _owners) == 0)
            Folder.Dispose();
    }

    private static string FindProgram(string name, string package) =>
        ProgramLocator.Find(name)
        ?? throw new GitException(
            $"The leading manager lacks {name}. Install it on each manager: apt-get install {package}"
        );

    // GitLab redirects the address that a browser shows to the one with ".git". That is on the same server, wherever the
    // redirect leads.
    private async Task<string> RunRemoteAsync(
        string? repository,
        GitUrl url,
        string[] command,
        string[] refs,
        CancellationToken ct
    )
    {
        try
        {
            return await RunAsync(repository, url, [.. command, "--", url.Text, .. refs], ct);
        }
        catch (GitException ex) when (ex.IsRedirect && url.FindTextWithSuffix() is { } withSuffix)
        {
            return await RunAsync(repository, url, [.. command, "--", withSuffix, .. refs], ct);
        }
    }

    // The shell sets the limits. Its redirections put the output under the limit for files as well.
    private async Task<string> RunAsync(string? repository, GitUrl? url, string[] arguments, CancellationToken ct)
    {
        var script = $"ulimit -f {MaxBytes / 512}; ulimit -v {MaxMemoryKibibytes}; exec \"$@\" >output 2>errors";
        var start = new ProcessStartInfo("/bin/sh", ["-c", script, "sh", FindProgram("git", "git"), .. arguments])
        {
            WorkingDirectory = Folder.FullPath,
        };
        ChildProcess.RestrictEnvironment(start, "GIT_SSL_CAINFO");
        SetEnvironment(start.Environment, url);
        start.Environment["GIT_DIR"] = repository ?? Folder.GetPath("none");
        try
        {
            var result = await ChildProcess.RunAsync(start, Stream.Null, Timeout, time, ct);
            return result.IsOk ? await File.ReadAllTextAsync(Folder.GetPath("output"), ct) : throw DescribeFailure(url);
        }
        catch (TimeoutException)
        {
            throw new GitException(
                $"git {arguments[0]} of {url ?? origin} did not finish within {Timeout.TotalMinutes:0} minutes."
            );
        }
    }

    private void SetEnvironment(IDictionary<string, string?> environment, GitUrl? url)
    {
        environment["HOME"] = Folder.FullPath;
        environment["GIT_CONFIG_NOSYSTEM"] = "1";
        environment["GIT_TERMINAL_PROMPT"] = "0";
        environment["GIT_ALLOW_PROTOCOL"] = url?.Scheme ?? "none";

        // A download is kept as one file, so that the limit for files applies to all of it.
        List<(string Key, string Value)> settings =
        [
            ("http.followRedirects", "false"),
            ("fetch.unpackLimit", "1"),
            ("fetch.fsckObjects", "true"),
            ("maintenance.auto", "false"),
            ("core.fsync", "none"),
            ("pack.threads", "1"),
            ("tar.umask", "022"),
        ];
        var isTrusted = IsOnOriginServer(url) && FindMissingRule(url) is null;
        if (isTrusted && credentials.Token is { } token)
        {
            var login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{origin.User ?? "git"}:{token}"));
            settings.Add(("http.extraHeader", $"Authorization: Basic {login}"));
        }

        if (url is { IsSsh: true })
            settings.Add(
                (
                    "core.sshCommand",
                    isTrusted ? CreateSshCommand() : throw FindMissingRule(url) ?? CreateUnpinnedError(url)
                )
            );
        environment["GIT_CONFIG_COUNT"] = $"{settings.Count}";
        foreach (var (index, (key, value)) in settings.Index())
            (environment[$"GIT_CONFIG_KEY_{index}"], environment[$"GIT_CONFIG_VALUE_{index}"]) = (key, value);
    }

    private bool IsOnOriginServer(GitUrl? url) => (url?.Scheme, url?.Authority) == (origin.Scheme, origin.Authority);

    // The credentials may open more repositories than those who can push to this one may read.
    private GitException? FindMissingRule(GitUrl? url)
    {
        if (url is null || !IsOnOriginServer(url) || url.Path == origin.Path)
            return null;
        var privilege = Privilege.Create(PrivilegeField.GitRepository, $"{url.Authority}/{url.Path.TrimStart('/')}");
        return privilege.IsAllowedBy(AllowRules)
            ? null
            : new GitException(
                $"The submodule {url} needs credentials, which only the stack's own repository gets. An operator can allow it by running 'gantry source update' or 'gantry deploy --git' with: --allow '{privilege.Rule}'"
            )
            {
                IsPermanent = true,
            };
    }

    private static GitException CreateUnpinnedError(GitUrl url) =>
        new($"The submodule {url} is on an SSH server whose key is not pinned. Use a relative URL, or HTTPS.")
        {
            IsPermanent = true,
        };

    private string CreateSshCommand()
    {
        var config = $"""
            BatchMode yes
            ConnectTimeout 15
            IdentitiesOnly yes
            IdentityFile "{Folder.Write("key", $"{credentials.SshKey?.Trim().ReplaceLineEndings("\n")}\n")}"
            StrictHostKeyChecking yes
            HostKeyAlias {HostAlias}
            GlobalKnownHostsFile /dev/null
            UserKnownHostsFile "{Folder.Write("known_hosts", $"{HostAlias} {hostKey}\n")}"

            """;
        return $"'{FindProgram("ssh", "openssh-client")}' -F '{Folder.Write("ssh_config", config)}'";
    }

    private GitException DescribeFailure(GitUrl? url)
    {
        if (MeasureBytes() >= MaxBytes)
            return CreateTooLargeError();
        using var reader = File.OpenText(Folder.GetPath("errors"));
        var start = new char[16 * MaxErrorLength];
        var errors = new string(start, 0, reader.ReadBlock(start)).Replace(
            $"{Folder.FullPath}/",
            "",
            StringComparison.Ordinal
        );
        var text = string.Join(' ', errors.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)).Trim();
        var isDenied = Has("could not read Username") || Has("could not read Password") || Has("Authentication failed");
        if ((isDenied || Has("not found")) && FindMissingRule(url) is { } missingRule)
            return missingRule;

        // The server's own message may repeat the credentials.
        if (credentials.Token is { } token)
            text = new SecretRedactor([token, $"{origin.User ?? "git"}:{token}"]).Redact(text);
        var isRedirect = Has("returned error: 30");
        var reason = text switch
        {
            _ when isDenied =>
                "The server refuses the access token, or needs one. Pass it with --git-token-file, to 'gantry source update' if the stack follows the repository already. A deploy token also needs its user name in the URL: https://NAME@HOST/PATH",
            _ when Has("Host key verification failed") =>
                "The server's host key is not the pinned one. If it was replaced, pass the new fingerprint to 'gantry source update' with --git-host-key.",
            _ when Has("Load key") =>
                "ssh cannot read the key. Pass the file of the private key with --git-key-file, not the one that ends in .pub.",
            _ when Has("Permission denied (publickey") =>
                "The server refuses the SSH key, or the key has a passphrase. Use a key without one, and add its public half to the repository as a deploy key.",
            _ when isRedirect =>
                "The server redirects, as it does for a repository that was renamed or moved. Use the address that it shows for cloning.",
            _ => $"git: {text[..Math.Min(text.Length, MaxErrorLength)]}",
        };
        return new GitException($"Cannot read {url ?? origin}. {reason}") { IsRedirect = isRedirect };

        bool Has(string part) => text.Contains(part, StringComparison.Ordinal);
    }

    public GitException CreateTooLargeError() =>
        new($"The files of {origin} are larger than {MaxBytes >> 20} MiB. Put large files into an image.")
        {
            IsPermanent = true,
        };
}
