namespace Gantry.Model.Sources;

/// <summary>The transitions of a source's status. No other code sets those members. Pure.</summary>
public static class SourceRules
{
    extension(GitSource source)
    {
        public GitSource RequestPoll() => source with { PollRequests = source.PollRequests + 1 };

        /// <summary>After a change of what its commit is read with: a poll reads that again at once.</summary>
        public GitSource RequestReread(DateTimeOffset now) =>
            source.RequestPoll() with
            {
                HasNewSettings = true,
                UpdatedAt = now,
            };

        /// <summary>Also deploys the commit if its input is unchanged.</summary>
        public GitSource RequestRedeploy(DateTimeOffset now) =>
            source.RequestReread(now) with
            {
                Input = source.Input?.ForgetHash(),
            };

        /// <summary>After settings were stored without a deploy. They may be what a refused commit has lacked.</summary>
        public GitSource ApplyAtNextPoll(bool hasNewSelection)
        {
            var isToBeRead = hasNewSelection || source.HasNewSettings || source.Refusal is not null;
            return source.RequestPoll() with { HasNewSettings = isToBeRead, FetchFailure = null };
        }

        public GitSource SetPaused(bool isPaused, DateTimeOffset now, SourceProblem? reason = null) =>
            source.RequestPoll() with
            {
                IsPaused = isPaused,
                PauseReason = reason,
                UpdatedAt = now,
            };

        public GitSource FailFetch(string reason, DateTimeOffset now) =>
            source with
            {
                FetchFailure = new(reason, source.FetchFailure?.Since ?? now),
            };

        public GitSource EndFetchFailure() => source with { FetchFailure = null };

        public GitSource AwaitImages(GitCommit commit, ImageWait wait) => Read(source, commit) with { Wait = wait };

        public GitSource StartBuild(GitCommit commit, CommitBuild build) => Read(source, commit) with { Build = build };

        public GitSource SetBuildJob(string? job) => source with { Build = source.Build! with { Job = job } };

        public GitSource SetBuildTags(List<string> tags) => source with { Build = source.Build! with { Tags = tags } };

        public GitSource DeferBuild() =>
            source.RequestPoll() with
            {
                Build = source.Build! with { Stage = CommitBuildStage.Deferred },
            };

        /// <summary>If the commit was only read again for new variables, it still runs, and only those are refused.</summary>
        public GitSource Refuse(GitCommit commit, string reason, DateTimeOffset now)
        {
            var attempt = source.FindOpenAttempt() is { } open ? open with { Problem = reason } : null;
            var refusal = attempt?.RunningCommit == commit.Id ? null : new SourceProblem(reason, now);
            return Read(source, commit) with { Refusal = refusal, VariableAttempt = attempt };
        }

        public GitSource Accept(GitCommit commit, SourceInput input, IReadOnlyList<string> hiddenVariables) =>
            Read(source, commit) with
            {
                Input = input,
                HiddenVariables = hiddenVariables,
            };

        /// <summary>After a user has confirmed that the running images are not outdated.</summary>
        public GitSource AcceptImages()
        {
            var builds = source.Input?.Builds.Select(build => build with { Outdated = null });
            return builds is null ? source : source with { Input = source.Input! with { Builds = [.. builds] } };
        }

        public GitSource Release(int? revision) => source with { Revision = revision, VariableAttempt = null };

        public GitSource SetWarnings(IReadOnlyList<string> warnings) => source with { Warnings = warnings };

        /// <summary>After a change of variables that needs a build.</summary>
        /// <param name="running">The revision whose files run.</param>
        public GitSource AttemptVariables(
            List<string> names,
            int running,
            IReadOnlyList<string> dangers,
            DateTimeOffset now
        )
        {
            var open = source.FindOpenAttempt();
            var isSettled = source is { Refusal: null, Wait: null, Build: null or { Stage: CommitBuildStage.Ended } };
            var commit = isSettled && source.Revision == running ? source.Commit!.Id : open?.RunningCommit;
            var attempt = new VariableAttempt([.. names.Union(open?.Names ?? [])], commit, dangers);
            return source.RequestReread(now) with { VariableAttempt = attempt };
        }

        /// <summary>After a user has set these variables: they hide nothing by mistake, and a failed attempt is over.</summary>
        public GitSource DecideVariables(List<string> names) =>
            source with
            {
                HiddenVariables = source.HiddenVariables?.Except(names).ToList(),
                VariableAttempt = source.FindOpenAttempt(),
            };
    }

    // The waits and problems of the last commit end, and so does a build in progress.
    private static GitSource Read(GitSource source, GitCommit commit) =>
        source with
        {
            Commit = commit,
            HasNewSettings = false,
            Wait = null,
            Refusal = null,
            FetchFailure = null,
            VariableAttempt = source.FindOpenAttempt(),
            Build = source.Build is { } build ? build with { Stage = CommitBuildStage.Ended } : null,
        };
}
