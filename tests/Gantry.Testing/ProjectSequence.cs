using System.Text.RegularExpressions;

namespace Gantry.Testing;

/// <summary>
/// Takes a project through random steps of its later life, beside one folder that git updates and a container writes to, as
/// under Compose. Each step is refused with a way out that works, or leaves the same files in both.
/// </summary>
internal abstract partial class ProjectSequence(GitServer git, int seed)
{
    /// <summary>The name of that folder, among the repositories.</summary>
    protected const string Oracle = "oracle";

    private const string Good = "good";

    // What VersionedApp takes as unhealthy.
    private const string Bad = "bad1";

    private readonly Random _random = new(seed);
    private readonly List<(string Revision, string Commit)> _releases = [];
    private readonly List<string> _log = [];

    /// <summary>The container's content of the files that the last release has replaced, while a rollback can bring it back.</summary>
    private Dictionary<string, string> _replaced = [];

    private string _head = "";

    protected GitServer Git => git;

    /// <summary>Makes the content of each step unique.</summary>
    protected int Count => _log.Count;

    /// <summary>A failed commit changes a file that the container has rewritten, so the next commit is refused again.</summary>
    protected bool HasOpenConflict { get; private set; }

    /// <summary>It has the service <c>app</c>, which mounts <c>./app</c> and is unhealthy if <c>${VERSION}</c> is <c>bad1</c>.</summary>
    protected abstract string Compose { get; }

    protected virtual Func<Task>[] Steps =>
        [
            EditAsync,
            EditAsync,
            CommitBadAsync,
            RewriteAsync,
            RewriteAsync,
            UploadAsync,
            ChownAsync,
            DeployCloneAsync,
            RollBackAsync,
            RecreateAsync,
            DrainAsync,
        ];

    public async Task RunAsync(int steps)
    {
        await git.CommitAsync(
            "first",
            [
                (".gitignore", "*.jpg"),
                ("app/uploads/.gitkeep", ""),
                ("app/uploads/0.jpg", "0"),
                ("app/0/file", "0"),
                ("app/1/file", "0"),
            ]
        );
        await CommitAsync(Good);
        await git.RunAsync($"chmod -R a+rX .; cp -a . ../{Oracle}");
        await DeployAsync();
        while (_log.Count < steps)
        {
            var step = Steps[_random.Next(Steps.Length)];
            _log.Add(step.Method.Name);
            TestContext.Current.TestOutputHelper?.WriteLine($"Step {Count}: {step.Method.Name}");
            await step();
            const string List = "grep -r . . | sort";
            var (expected, actual) = (await RunInOracleAsync(List), await RunInContainerAsync(List));
            Assert.True(
                expected == actual,
                $"After {string.Join(", ", _log)}\nexpected:\n{expected}\nfound:\n{actual}"
            );
        }
    }

    /// <returns>The exit code, and all output.</returns>
    protected abstract Task<(int ExitCode, string Text)> TryRunGantryAsync(string command);

    /// <summary>Runs a script in the mount of Gantry's container.</summary>
    protected abstract Task<string> RunInContainerAsync(string script);

    protected virtual Task<string> RunInOracleAsync(string script) => git.RunAsync($"cd app; {script}", Oracle);

    /// <summary>Fails if the container has changed a file that the commit changes too.</summary>
    protected virtual Task PullAsync(string commit) =>
        git.RunAsync($"git fetch -q ../shop; git checkout -q {commit}", Oracle);

    /// <summary>Brings the newest commit to the cluster.</summary>
    protected virtual Task ReleaseAsync(bool isBad) => DeployAsync(isBad: isBad);

    protected async Task<string> RunGantryAsync(string command)
    {
        var (code, text) = await TryRunGantryAsync(command);
        Assert.True(code == 0, $"gantry {command}: {text}");
        return text.Trim();
    }

    protected async Task CommitAsync(string version = Good) =>
        _head = await git.CommitAsync($"{Count}", [("compose.yaml", Compose), (".env", $"VERSION={version}")]);

    /// <summary>Runs a command that deploys the newest commit, and takes the way out that a refusal offers.</summary>
    protected async Task SubmitAsync(string command, bool isBad = false)
    {
        var (code, text) = await TryRunGantryAsync(command);
        var answers = AnswerRegex().Matches(code == 1 ? text : "");
        Dictionary<string, string> replaced = [];
        foreach (var path in answers.Select(answer => answer.Groups[1].Value).Where(path => path.Length > 0))
            replaced[path] = await ReadRewrittenAsync(path);
        if (answers.Count > 0)
            (code, text) = await TryRunGantryAsync($"{command} {string.Join(' ', answers)}");

        Assert.True(code == (isBad ? 4 : 0), $"gantry {command}: {text}");
        if (isBad)
        {
            // The rollback has brought these files back. A node remembers only the last ones that were replaced.
            HasOpenConflict = replaced.Count > 0;
            if (HasOpenConflict)
                _replaced.Clear();
            return;
        }

        foreach (var path in replaced.Keys)
            await git.RunAsync($"git checkout -q -- {path} || rm {path}", Oracle);
        await RecordReleaseAsync();
        if (replaced.Count > 0)
            _replaced = replaced;
    }

    protected async Task RecordReleaseAsync()
    {
        HasOpenConflict = false;
        await PullAsync(_head);
        var revision = await RunGantryAsync("stack ls --format {{.Revision}}");
        if (_releases.RemoveAll(release => release.Revision == revision) == 0)
            _replaced.Clear();
        _releases.Add((revision, _head));
    }

    protected virtual async Task RollBackAsync()
    {
        if (_releases is not [.., var (revision, commit), _])
            return;
        await RunGantryAsync($"stack rollback shop {revision} --yes");
        _releases.Clear();

        var rewritten = await git.RunAsync("git status --porcelain", Oracle);

        // Git would refuse. Gantry keeps a rewritten file in another volume, or in place if the earlier commit lacks it.
        await git.RunAsync(
            $"git diff --no-renames --name-only --diff-filter=M HEAD {commit} | xargs -r git checkout -q --; git diff --name-only | xargs -r tar cf ../kept.tar; git checkout -q .",
            Oracle
        );
        await PullAsync(commit);
        await git.RunAsync("[ ! -e ../kept.tar ] || tar xf ../kept.tar; rm -f ../kept.tar", Oracle);
        foreach (
            var (path, content) in _replaced.Where(file => !rewritten.Contains(file.Key[2..], StringComparison.Ordinal))
        )
            await git.RunAsync($"mkdir -p $(dirname {path}); echo {content} >{path}", Oracle);
        _replaced.Clear();
    }

    protected virtual async Task RecreateAsync()
    {
        await RunGantryAsync("stack rm shop --volumes --yes");
        _releases.Clear();
        await CommitAsync();
        await DeployAsync();
    }

    private Task DeployAsync(string checkout = "shop", bool isBad = false) =>
        SubmitAsync($"deploy shop --yes -f {git.GetPath("compose.yaml", checkout)}", isBad);

    // A refusal is right only if the container has changed the file.
    private Task<string> ReadRewrittenAsync(string path) =>
        git.RunAsync($"git status --porcelain {path} | grep -q .; cat {path}", Oracle);

    private Task EditAsync() => ChangeAsync(Good);

    private Task CommitBadAsync() => ChangeAsync(Bad);

    private async Task ChangeAsync(string version)
    {
        var folder = $"app/{_random.Next(3)}";
        await git.RunAsync(
            $"if [ -e {folder} -a {_random.Next(4)} = 0 ]; then rm -r {folder}; else mkdir -p {folder}; echo {Count} >{folder}/file; fi"
        );
        await CommitAsync(version);
        await ReleaseAsync(version == Bad);
    }

    private Task RewriteAsync() => WriteAsync($"f={_random.Next(3)}/file; [ ! -e $f ] || echo own{Count} >$f");

    private Task UploadAsync() => WriteAsync($"echo {Count} >uploads/{Count}.jpg");

    private Task ChownAsync() => WriteAsync($"chown -R {1000 + Count} .");

    private async Task WriteAsync(string script) =>
        await Task.WhenAll(RunInContainerAsync(script), RunInOracleAsync(script));

    private async Task DeployCloneAsync()
    {
        await CommitAsync();
        await git.RunAsync(
            $"git clone -q . ../clone{Count}; cd ../clone{Count}; [ {_random.Next(3)} != 0 ] || echo test >app/uploads/0.jpg; chown -R 2000 app"
        );
        await DeployAsync($"clone{Count}");
    }

    private async Task DrainAsync()
    {
        var node = await RunGantryAsync("service ps shop_app --filter desired-state=running --format {{.Node}}");
        await RunGantryAsync($"node drain {node} --move-volumes");
        await RunGantryAsync($"node uncordon {node}");

        // What was set aside stays on that node.
        _replaced.Clear();
    }

    [GeneratedRegex(@"--data-files \./app/uploads|--replace-files (\./app/\d/file)")]
    private static partial Regex AnswerRegex();
}
