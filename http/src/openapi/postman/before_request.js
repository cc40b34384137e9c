// A run of the collection ends after this request, unless its test names the next one, as those of "Quick start" do.
// Otherwise a run would send every request, and for example replace the signing key.
// Without the fallback, this script would fail in older versions of newman, and the run would continue.
(pm.execution && pm.execution.setNextRequest ? pm.execution : postman).setNextRequest(null);
