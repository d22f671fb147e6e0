# SPDX-License-Identifier: Apache-2.0
"""`winnow import` learns from no row that its table marks as failed or unfinished."""

import json

from lab import equal, main
from study import ask_tell, write_sweep

X = "{x: {float: [0, 1]}}"
TWO = "objectives: [{metric: error}, {metric: size}]"

# Column, cells of rows to import, cells of failed rows, cells of unfinished rows.
COLUMNS = (
    ("trial_status", ["COMPLETED", "EARLY_STOPPED"], ["FAILED", "ABANDONED"], ["CANDIDATE"]),
    ("State", ["finished"], ["crashed", "killed"], ["running"]),
    ("status", ["SUCCEEDED"], ["USER_CANCELED", "SYS_CANCELED"], ["WAITING"]),
    ("status", ["StatusType.SUCCESS"], ["<StatusType.CRASHED: 2>", "StatusType.MEMORYOUT"], []),
    ("TrainingJobStatus", ["Completed"], ["Stopped"], ["InProgress"]),
    ("result.status", ["ok"], ["fail"], ["new"]),
    ("how it went", ["fine"], ["diverged"], []),
    ("note", [""], ["error"], []),
    ("note", ["", "second try"], ["CUDA out of memory", "torch.OutOfMemoryError: 2 GiB"], []),
    ("error", ["", "None", "False"], ["CUDA out of memory", "True"], []),
    ("error_file", [""], ["/tmp/t/error.txt"], []),
    ("success", ["True", "1"], ["False", "0", "timeout"], []),
    ("train_success", ["yes"], ["no"], []),
    ("loss_is_nan", ["False"], ["True"], []),
    ("lastError", [""], ["ValueError: shapes differ"], []),
    ("user_attrs_is_failed", ["0.0", ""], ["1.0"], []),
    ("exit_code", ["0", "0:0"], ["137", "0:9"], []),
    # These are settings and metrics.
    ("error", ["0.25", "1", "0"], [], []),
    ("success", ["0.25", "0"], [], []),
    ("stop_on_error", ["True", "True"], [], []),
    ("val_error", ["0.5", "1", ""], [], []),
    ("random_state", ["1", "2"], [], []),
    ("log_level", ["error", "info"], [], []),
    ("model", ["pruned", "dense"], [], []),
    ("config/on_nan", ["failed", "ok"], [], []),
)


def columns_of_any_name(lab):
    ask_tell(lab, write_sweep(lab, "s", X), [])
    for number, (column, good, failed, unfinished) in enumerate(COLUMNS):
        rows = [f"{i / 10},{number},{cell}\n" for i, cell in enumerate(good + failed + unfinished)]
        report = lab.json("import", "s", lab.write("t.csv", f"x,loss,{column}\n" + "".join(rows)))
        equal((report["imported"], report.get("failed"), report.get("unfinished")),
              (len(good), {column: len(failed)} if failed else None,
               {column: len(unfinished)} if unfinished else None), column)


def several_columns(lab):
    ask_tell(lab, write_sweep(lab, "s", X), [])
    done = lab.winnow("import", "s", lab.write("t.csv", """x,loss,state,exit_code
0.1,1,COMPLETE,0
0.2,1,COMPLETE,1
0.3,1,PRUNED,143
0.4,1,MYSTERY,0
"""))
    assert done.out.startswith("s: 2 imported"), done
    for line in ("skipped 1 row marked as failed by 'exit_code'", "1 row is imported as pruned",
                 "skipped 1 row with an unknown state in 'state'"):
        assert line in done.err, done
    hyperopt = [{"x": x, "loss": 2, "state": 2, "result": {"status": status}}
                for x, status in ((0.1, "ok"), (0.2, "fail"))]
    report = lab.json("import", "s", lab.write("t.json", json.dumps(hyperopt)))
    equal((report["imported"], report["failed"]), (1, {"result.status": 1}), "nested")


def objectives_of_optuna(lab):
    """A result that is imported again is known only if all its values are the same."""
    ask_tell(lab, write_sweep(lab, "two", X, objective=TWO), [])
    done = lab.winnow("import", "two", lab.write("t.csv", "values_0,values_1,params_x\n1,9,0.5\n"))
    assert "values_1 is read as 'size'" in done.err, done
    for same in ("values_size,values_error,params_x\n9,1,0.5\n",
                 '[{"values": [1, 9], "params": {"x": 0.5}}]'):
        lab.fails("import", "two", lab.write("t", same), says="1 repeated")
    for table, says in (("values_a,values_b,params_x\n1,9,0.5\n", "'values_a'"),
                        ("values_0,values_1,values_2,params_x\n1,2,3,0.5\n", "3 objectives"),
                        ("error,x\n1,0.1\n", "no value for 'size'")):
        lab.fails("import", "two", lab.write("t", table), says=says)


def parameters_that_the_sweep_lacks(lab):
    ask_tell(lab, write_sweep(lab, "s", X), [])
    for table, varied in (
            ("params.x,params.y,params.z,t,loss\n0.1,1,5,1,1\n0.2,2,5.0,2,2\n0.3,3,,3,3\n",
             ["params.y"]),
            ("params_x,params_depth,value\n0.1,3,4\n0.2,4,5\n", ["params_depth"]),
            ('[{"config": {"x": 0.1, "y": 1}, "loss": 6},'
             ' {"config": {"x": 0.2, "y": 2}, "loss": 7}]', ["y"]),
            ("params.x,params.y,loss\n0.1,1,8\n0.2,1,9\n7,2,9\n", [])):
        notes = lab.json("import", "s", lab.write("t", table)).get("notes", [])
        equal([note.split("'")[1] for note in notes if "--related" in note], varied, table)


def a_table_beyond_the_memory_limit(lab):
    ask_tell(lab, write_sweep(lab, "s", X), [])
    table = lab.write("t", "x,loss\n" + "0.5,1\n" * 1_000_000)
    process = lab.start("import", "s", table, within=("prlimit", f"--as={1 << 30}"))
    assert process.wait() in (1, 2) and "the limit of 1024 MiB" in process.err(), process.err()


main(columns_of_any_name, several_columns, objectives_of_optuna,
     parameters_that_the_sweep_lacks, a_table_beyond_the_memory_limit)
